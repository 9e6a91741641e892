package io.openwit.wire.loglines;

import io.openwit.wire.columnar.bytes.Slice;
import io.openwit.wire.encoding.ByteSink;
import io.openwit.wire.encoding.MalformedRequestException;
import io.openwit.wire.otlp.shaping.LogfmtLine;
import io.openwit.wire.redact.LinePart;
import io.openwit.wire.rules.AttributeDropAndHashRules.Verdict;
import io.openwit.wire.rules.MarkedLine;
import io.openwit.wire.transcode.LabelFieldWriter;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Writes the pairs of a [LogfmtLine] as a JSON line, in which each value is a string.
final class LogfmtPairs {
    private LogfmtPairs() {}

    /// @param marked the same text; null if nothing is to be replaced
    static void writeJson(byte[] text, LogfmtLine line, @Nullable MarkedLine marked, ByteSink scratch, ByteSink json)
            throws MalformedRequestException {
        json.clear();
        for (LogfmtLine.Pair pair : line.pairs()) {
            json.put(json.length() == 0 ? '{' : ',');
            if (marked == null) {
                putPair(text, pair, json);
                continue;
            }
            scratch.clear();
            Verdict named = marked.verdict(null, LabelFieldWriter.string(text, pair.key()));
            Verdict verdict = marked.writeKey(pair.key(), named, true, scratch);
            int value = scratch.length();
            marked.write(pair.value(), true, verdict, scratch);
            putPair(scratch.array(),
                    new LogfmtLine.Pair(Slice.of(0, value), Slice.of(value, scratch.length() - value), pair.isQuoted()),
                    json);
        }
        json.put('}');
    }

    static List<LinePart> parts(byte[] text, LogfmtLine line) {
        return line.pairs().stream().map(pair -> {
            LinePart value = LinePart.value(Slice.at(pair.value()), Slice.end(pair.value()));
            return new LinePart(Slice.at(pair.key()), value.to() + (pair.isQuoted() ? 1 : 0),
                    LabelFieldWriter.string(text, pair.key()), List.of(value));
        }).toList();
    }

    private static void putPair(byte[] text, LogfmtLine.Pair pair, ByteSink json) throws MalformedRequestException {
        putString(text, pair.key(), false, json);
        json.put(':');
        putString(text, pair.value(), pair.isQuoted(), json);
    }

    /// The reader of log lines takes control characters without an escape, but not the end of a line.
    ///
    /// @param hasEscapes whether a backslash begins an escape if JSON has that escape
    static void putString(byte[] bytes, long text, boolean hasEscapes, ByteSink json) throws MalformedRequestException {
        json.put('"');
        for (int at = Slice.at(text), end = Slice.end(text); at < end; at++) {
            if (hasEscapes && bytes[at] == '\\' && isEscape(bytes, at + 1, end)) {
                json.put(bytes, at++, 2);
                continue;
            }
            int escape = "\"\\\n\r".indexOf(bytes[at]);
            if (escape >= 0) {
                json.put('\\');
            }
            json.put(escape >= 0 ? "\"\\nr".charAt(escape) : bytes[at]);
        }
        json.put('"');
    }

    private static boolean isEscape(byte[] bytes, int at, int end) {
        int digits = at == end ? 0 : bytes[at] == 'u' ? 4 : bytes[at] == 'x' ? 2 : 0;
        return at + digits < end && "\"\\bfnrtux".indexOf(bytes[at]) >= 0
                && IntStream.rangeClosed(1, digits).allMatch(i -> HexFormat.isHexDigit(bytes[at + i]));
    }
}
