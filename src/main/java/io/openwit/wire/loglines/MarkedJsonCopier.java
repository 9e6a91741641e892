package io.openwit.wire.loglines;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.wire.columnar.bytes.Slice;
import io.openwit.wire.encoding.ByteSink;
import io.openwit.wire.encoding.JsonTokenizer;
import io.openwit.wire.encoding.MalformedRequestException;
import io.openwit.wire.redact.LinePart;
import io.openwit.wire.rules.AttributeDropAndHashRules;
import io.openwit.wire.rules.AttributeDropAndHashRules.Verdict;
import io.openwit.wire.rules.MarkedLine;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// Copies a [MarkedLine] that is a valid JSON object, with its replacements. Used for one line.
final class MarkedJsonCopier {
    /// An object or array at this depth is one part, because a pattern may read each part again.
    private static final int MAX_PART_DEPTH = 5;

    private final JsonTokenizer json = JsonTokenizer.ofLogLines();
    private final MarkedLine line;
    private final ByteSink out = new ByteSink(LogBodyFieldParser.MAX_BYTES);
    private final ByteSink content = new ByteSink(LogBodyFieldParser.MAX_BYTES);

    private MarkedJsonCopier(MarkedLine whole) throws MalformedRequestException {
        json.open(whole.text(), 0, whole.text().length);
        line = whole.within(readPart(0).parts());
        json.open(whole.text(), 0, whole.text().length);
    }

    static byte[] copy(MarkedLine line) throws MalformedRequestException {
        MarkedJsonCopier copier = new MarkedJsonCopier(line);
        copier.value(AttributeDropAndHashRules.KEPT, true);
        return Arrays.copyOf(copier.out.array(), copier.out.length());
    }

    /// Reads the next value with all that it contains.
    private LinePart readPart(int depth) throws MalformedRequestException {
        int first = json.next();
        int from = json.position();
        if (first == '"') {
            return LinePart.value(from + 1, Slice.end(string()));
        }
        List<LinePart> parts = new ArrayList<>();
        if (first == '{' || first == '[') {
            char closing = first == '{' ? '}' : ']';
            for (boolean more = json.begins((char) first, closing); more; more = json.continues(closing)) {
                parts.add(first == '{' ? readField(depth + 1) : readPart(depth + 1));
            }
        } else {
            new JsonToAnyValue(json).skip(content);
        }
        return new LinePart(from, json.position(), "", depth < MAX_PART_DEPTH ? List.copyOf(parts) : List.of());
    }

    private LinePart readField(int depth) throws MalformedRequestException {
        int from = Slice.at(string()) - 1;
        String key = new String(content.array(), 0, content.length(), UTF_8);
        json.expect(':');
        LinePart value = readPart(depth);
        return new LinePart(from, json.position(), key, List.of(value));
    }

    /// @param hasAttributes whether the members of an object become attributes
    private void value(Verdict verdict, boolean hasAttributes) throws MalformedRequestException {
        int first = json.next();
        if (first == '"') {
            out.put('"');
            line.write(string(), true, verdict, out);
            out.put('"');
        } else if (first == '{' || first == '[') {
            char closing = first == '{' ? '}' : ']';
            out.put(first);
            int start = out.length();
            for (boolean more = json.begins((char) first, closing); more; more = json.continues(closing)) {
                if (out.length() > start) {
                    out.put(',');
                }
                if (first == '{') {
                    member(verdict, hasAttributes);
                } else {
                    value(verdict, false);
                }
            }
            out.put(closing);
        } else {
            int from = json.position();
            new JsonToAnyValue(json).skip(content);
            line.writeBare(Slice.of(from, json.position() - from), verdict, out);
        }
    }

    private void member(Verdict owner, boolean isAttribute) throws MalformedRequestException {
        long key = string();
        Verdict named = line.verdict(isAttribute && !owner.isSecret() ? null : owner,
                new String(content.array(), 0, content.length(), UTF_8));
        boolean isMerged = LogFieldNames.plain("", content.array(), 0, content.length()).equals(LogFieldNames.MERGED);
        out.put('"');
        Verdict verdict = line.writeKey(key, named, isAttribute, out);
        out.put('"');
        json.expect(':');
        out.put(':');
        value(verdict, isAttribute && isMerged);
    }

    /// Reads a string into [#content], and returns its [Slice] of the line without the quotes.
    private long string() throws MalformedRequestException {
        json.next();
        int from = json.position() + 1;
        content.clear();
        json.string(content);
        return Slice.of(from, json.position() - 1 - from);
    }
}
