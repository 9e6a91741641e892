package io.openwit.storage.lake;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.time.Duration;
import java.util.regex.Pattern;

/// Corrects the times that a wrong clock has left in a table's metadata.
///
/// Iceberg refuses a commit that is more than a minute earlier than the last entry of the snapshot log or of the
/// metadata log, and no operation changes these entries. So a node reads a future time as the present, and its next
/// commit stores that. Such snapshots then also expire as usual. Source: the constructor of `TableMetadata`.
final class FutureTimestampRepair {
    /// Less than Iceberg's minute, so that a time that stays cannot block a commit.
    private static final Duration MAX_SKEW = Duration.ofSeconds(50);

    private static final Pattern TIME = Pattern.compile("(\"(?:timestamp|last-updated)-ms\"\\s*:\\s*)([0-9]{1,18})");

    private FutureTimestampRepair() {}

    /// @param nowMillis by the system clock, with which Iceberg dates a commit
    static byte[] corrected(byte[] json, long nowMillis) {
        return TIME.matcher(new String(json, ISO_8859_1))
                .replaceAll(time -> Long.parseLong(time.group(2)) - nowMillis > MAX_SKEW.toMillis()
                        ? time.group(1) + nowMillis
                        : time.group())
                .getBytes(ISO_8859_1);
    }
}
