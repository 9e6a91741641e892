package io.openwit.restore;

import io.openwit.handoff.resend.ResendProgress;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/// How a restore has ended.
///
/// @param missing one line for each time that was asked for, and that the archive lacks
/// @param notAsked a line about the rows after the end of a bucket, if the restore has asked only for what it has
/// @param isUnmatched whether the archive has no batch of the selected day, tenant, signal and time
public record RestoreResult(ResendProgress counts, List<String> missing, Optional<String> notAsked,
        boolean isUnmatched) {
    /// Whether the recipient has confirmed all that was asked for.
    public boolean isComplete() {
        return counts.complete() && missing.isEmpty();
    }

    RestoreResult lacking(Collection<String> lines) {
        return new RestoreResult(counts, Stream.concat(missing.stream(), lines.stream()).toList(), notAsked,
                isUnmatched);
    }
}
