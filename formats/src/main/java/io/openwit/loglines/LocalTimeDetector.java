package io.openwit.loglines;

import java.util.concurrent.TimeUnit;

/// Recognises a local time that was read as UTC, by its distance from the time at which its line was observed.
///
/// The guess is wrong for about one line in 200 of a UTC file that is shipped 1 to 11 hours late, because such a line
/// equals a line of a western zone that is shipped at once. The time that loses stays in the row.
final class LocalTimeDetector {
    private static final long HOUR_SECONDS = 3_600;

    /// The offsets of inhabited zones are multiples of this, from [#MIN_ZONE_SECONDS] to [#MAX_ZONE_SECONDS].
    private static final long ZONE_STEP_SECONDS = 15 * 60;
    private static final long MIN_ZONE_SECONDS = -11 * HOUR_SECONDS;
    private static final long MAX_ZONE_SECONDS = 14 * HOUR_SECONDS;

    /// A line that is observed within this time after it was written shows its zone.
    private static final long MAX_DELAY_SECONDS = 60;

    /// A shipper without a backlog reads a line within this time.
    private static final long PROMPT_SECONDS = 15;

    private LocalTimeDetector() {}

    /// The offset of the zone that would explain the distance; 0 if none does.
    static int offsetSeconds(long nanos, long observedNanos) {
        long ahead = TimeUnit.NANOSECONDS.toSeconds(nanos - observedNanos);
        long offset = Math.floorDiv(ahead + ZONE_STEP_SECONDS / 2, ZONE_STEP_SECONDS) * ZONE_STEP_SECONDS;
        boolean isZone = Math.abs(offset) >= HOUR_SECONDS && offset >= MIN_ZONE_SECONDS && offset <= MAX_ZONE_SECONDS;
        return isZone && Math.abs(ahead - offset) <= MAX_DELAY_SECONDS ? (int) offset : 0;
    }

    /// Whether a zone is the likely cause of the distance. No line is written after it is observed. But a time in the
    /// past can come from an old file, so it must match a whole hour closely.
    ///
    /// @param isOfRuntime whether a container runtime has observed the line, which it does without a backlog
    static boolean isLocal(long nanos, long observedNanos, boolean isOfRuntime) {
        int offset = offsetSeconds(nanos, observedNanos);
        long ahead = TimeUnit.NANOSECONDS.toSeconds(nanos - observedNanos);
        long delay = offset - ahead;
        return ahead >= HOUR_SECONDS / 2
                || (isOfRuntime && ahead <= -HOUR_SECONDS / 2 && ahead > MIN_ZONE_SECONDS - HOUR_SECONDS)
                || (offset < 0 && offset % HOUR_SECONDS == 0 && delay >= -1 && delay <= PROMPT_SECONDS);
    }
}
