package io.openwit.otlp.json;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.otlp.wire.MalformedRequestException;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/// Finds out how a text is encoded, and whether it is an OTLP request or log lines.
///
/// Source: RFC 8259, section 8.1; RFC 4627, section 3, for the zero bytes of other encodings.
public final class TextStart {
    private static final int MARK_BYTES = 3;

    /// Begins the name of every member of an OTLP request.
    private static final byte[] OTLP = "\"resource".getBytes(UTF_8);

    /// The first members of a record of Fluent Bit, which is its time, and of the envelopes of clouds.
    private static final List<byte[]> OF_LINES = Stream.of(
            "date", "messageType", "owner", "logGroup", "logEvents", "Records", "records", "entries", "kind")
            .map(name -> ('"' + name + '"').getBytes(UTF_8))
            .toList();

    private TextStart() {}

    /// Skips a UTF-8 byte order mark, which PowerShell and Notepad write.
    ///
    /// @return the position after the mark, or `from` if there is none
    public static int behindMark(byte[] text, int from, int end) {
        boolean mark = end - from >= MARK_BYTES
                && text[from] == (byte) 0xEF
                && text[from + 1] == (byte) 0xBB
                && text[from + 2] == (byte) 0xBF;
        return mark ? from + MARK_BYTES : from;
    }

    /// Skips a UTF-8 byte order mark at the start of a request.
    ///
    /// @throws MalformedRequestException the text is in UTF-16 or UTF-32
    public static int open(byte[] text, int from, int end) throws MalformedRequestException {
        if (end - from >= 2) {
            int first = text[from] & 0xFF;
            int second = text[from + 1] & 0xFF;
            boolean marked = first + second == 0xFE + 0xFF && Math.max(first, second) == 0xFF;
            if (marked || first == 0 || second == 0) {
                boolean wide = end - from >= 4
                        && (first == 0 && second == 0 || text[from + 2] == 0 && text[from + 3] == 0);
                throw new MalformedRequestException(
                        "the text is encoded in " + (wide ? "UTF-32" : "UTF-16") + ": send it in UTF-8");
            }
        }
        return behindMark(text, from, end);
    }

    /// Whether a text in JSON has log lines and is no OTLP request: an array, several objects, an envelope, or a
    /// record of Fluent Bit. Fluent Bit names the type `application/json` for each of its formats.
    public static boolean isLines(byte[] text, int offset, int length) {
        int end = offset + length;
        int start = behindSpace(text, behindMark(text, offset, end), end);
        if (start == end || text[start] != '{') {
            return start < end && text[start] == '[';
        }
        int name = behindSpace(text, start + 1, end);
        if (startsWith(OTLP, text, name, end)) {
            return false;
        }
        if (OF_LINES.stream().anyMatch(first -> startsWith(first, text, name, end))) {
            return true;
        }
        int next = behindSpace(text, behindObject(text, start, end), end);
        return next < end && text[next] == '{';
    }

    private static int behindSpace(byte[] text, int from, int end) {
        int i = from;
        while (i < end && (text[i] == ' ' || text[i] == '\n' || text[i] == '\r' || text[i] == '\t')) {
            i++;
        }
        return i;
    }

    private static boolean startsWith(byte[] start, byte[] text, int from, int end) {
        return end - from >= start.length && Arrays.equals(start, 0, start.length, text, from, from + start.length);
    }

    /// The position behind the object that begins at `from`, or `end` if it is not closed.
    private static int behindObject(byte[] text, int from, int end) {
        int depth = 0;
        boolean inString = false;
        for (int i = from; i < end; i++) {
            switch (text[i]) {
                case '"' -> inString = !inString;
                case '\\' -> i++;
                case '{' -> depth += inString ? 0 : 1;
                case '}' -> {
                    depth -= inString ? 0 : 1;
                    if (depth == 0) {
                        return i + 1;
                    }
                }
                default -> {
                }
            }
        }
        return end;
    }
}
