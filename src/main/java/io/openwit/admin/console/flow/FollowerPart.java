package io.openwit.admin.console.flow;

import io.openwit.base.telemetry.Alarm;
import io.openwit.base.telemetry.Alarms;
import io.openwit.follower.handoff.Destination;
import io.openwit.follower.output.OutputDirectory;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// A follower of the WAL, as the configuration describes it.
///
/// @param name also the name of its loop
/// @param target the address that it sends to, without secrets; null if it has none
/// @param holdsWal whether its backlog can fill the WAL, because it never skips batches
public record FollowerPart(String name, Kind kind, @Nullable String target, boolean holdsWal) {
    /// The kinds of followers, in the order in which they are shown.
    public enum Kind {
        COPY,
        HANDOFF,
        OUTPUT,
        ARCHIVE,
        METASTORE;

        String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /// The alarm that says why this follower stands still; empty if there is none.
    Optional<Alarm> failure(Alarms alarms) {
        List<Alarm> own = switch (kind) {
            case COPY -> List.of(Alarm.WAL_COPY_FAILING);
            case HANDOFF -> List.of(Alarm.STALE_SENDER, Alarm.HANDOFF_CANNOT_READ, Alarm.STORAGE_UNREACHABLE,
                    Alarm.STORAGE_SLOW, Alarm.BATCH_REFUSED);
            case OUTPUT -> List.of(Alarm.HANDOFF_CANNOT_READ, Alarm.OUTPUT_FAILING, Alarm.BATCH_REFUSED);
            case ARCHIVE -> List.of(Alarm.ARCHIVE_FULL, Alarm.ARCHIVE_FAILING);
            case METASTORE -> List.of(Alarm.EMBEDDED_POSTGRES, Alarm.POSTGRES_REFUSES_NODE, Alarm.POSTGRES_UNREACHABLE);
        };
        String subject = switch (kind) {
            case HANDOFF -> String.valueOf(target);
            case OUTPUT -> outputName();
            case COPY, ARCHIVE, METASTORE -> "";
        };
        return own.stream().filter(alarm -> alarms.isRaised(alarm, subject)).findFirst();
    }

    /// What the follower delivers to, as the subject of a sentence.
    String receiver() {
        return switch (kind) {
            case HANDOFF -> name.equals(Destination.ONLY) ? "Storage" : "Storage at " + target;
            case COPY -> "The copy of the WAL";
            case OUTPUT -> "Output " + outputName();
            case ARCHIVE -> "The archive";
            case METASTORE -> "Postgres";
        };
    }

    private String outputName() {
        return name.substring(OutputDirectory.FOLLOWER_PREFIX.length());
    }
}
