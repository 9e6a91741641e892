package io.openwit.follower.archive.bucket;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;

/// A small text between a line that names its format and a line with the CRC32C of all bytes before it.
final class CheckedLines {
    /// A longer text means damage.
    private static final int MAX_BYTES = 4 << 20;

    private CheckedLines() {}

    static byte[] encode(String format, List<String> lines) {
        String text = format + "\n" + lines.stream().map(line -> line + "\n").collect(Collectors.joining());
        CRC32C crc = new CRC32C();
        crc.update(text.getBytes(UTF_8));
        return (text + "crc32c " + HexFormat.of().toHexDigits((int) crc.getValue()) + "\n").getBytes(UTF_8);
    }

    /// Empty if the text is damaged, or has another format.
    static Optional<List<String>> decode(String format, InputStream in) throws IOException {
        byte[] bytes = in.readNBytes(MAX_BYTES);
        List<String> all = new String(bytes, UTF_8).lines().toList();
        List<String> lines = all.size() < 2 ? List.of() : all.subList(1, all.size() - 1);
        return Arrays.equals(bytes, encode(format, lines)) ? Optional.of(lines) : Optional.empty();
    }
}
