package io.openwit.admin.api;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.openwit.base.telemetry.Audit;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/// Saves the newest lines of each kind of event from an audit file that is about to be replaced. So frequent events,
/// such as refusals, cannot push rare ones out.
final class AuditHistory {
    private AuditHistory() {}

    /// Copies lines in their order. It reads the file twice, so that it holds one line at a time.
    ///
    /// @param maxBytesOfKind most bytes that are copied of one kind of event
    static void copyNewest(Path file, long maxBytesOfKind, OutputStream to) throws IOException {
        Map<String, Long> bytesLeft = new HashMap<>();
        // ISO 8859-1 has one character for each byte, and takes the bytes of a damaged file too.
        try (BufferedReader lines = Files.newBufferedReader(file, ISO_8859_1)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                bytesLeft.merge(Audit.eventOf(line), line.length() + 1L, Long::sum);
            }
        }
        try (BufferedReader lines = Files.newBufferedReader(file, ISO_8859_1)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                long bytes = line.length() + 1L;
                if (bytesLeft.merge(Audit.eventOf(line), -bytes, Long::sum) + bytes <= maxBytesOfKind) {
                    to.write((line + "\n").getBytes(ISO_8859_1));
                }
            }
        }
    }
}
