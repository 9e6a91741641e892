package io.openwit.admin.console.flow;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/// One sentence on how rows flow through a node.
///
/// @param cause the same for two verdicts that differ only in their figures
/// @param stage the culprit: `gateway`, `wal`, `storage` or the name of a follower; null if there is none
record FlowVerdict(Grade level, String cause, String sentence, @Nullable String stage) {
    FlowPageResponse.Judgement judgement() {
        return new FlowPageResponse.Judgement(level.label(), sentence, stage);
    }

    /// From the least to the most urgent.
    enum Grade {
        IDLE,
        OK,

        /// Rows are accepted, but something needs attention.
        WARN,

        /// Clients are throttled, or accepted rows do not arrive.
        BAD;

        String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }
}
