package io.openwit.otlp;

import io.openwit.columnar.bytes.Bytes;
import io.openwit.columnar.bytes.Slice;
import io.openwit.otlp.rules.Secrets.Verdict;
import io.openwit.otlp.rules.TextHashes;
import io.openwit.otlp.wire.ByteSink;
import io.openwit.otlp.wire.MalformedRequestException;
import io.openwit.otlp.wire.Wire;

/// Copies AnyValues in protobuf without the secrets in them, for [RedactedCopy]. Not thread-safe.
final class RedactedValues {
    /// Tags of a KeyValue, and of the elements of an array or a kvlist.
    private static final int KEY = 10;

    private static final int VALUE = 18;
    private static final int ELEMENT = 10;

    /// Tags of the members of an AnyValue.
    private static final int STRING = 10;

    private static final int BOOL = 16;
    private static final int INT = 24;
    private static final int DOUBLE = 33;
    private static final int ARRAY = 42;
    private static final int KVLIST = 50;
    private static final int BYTES = 58;

    private final RowState row;
    private final Wire wire;
    private final AnyValues values;
    private final Bytes texts = new Bytes(256);

    RedactedValues(RowState row) {
        this.row = row;
        wire = row.wire;
        values = row.values;
    }

    /// Writes the KeyValue that [AnyValues#openEntry] has opened.
    ///
    /// @param verdict on its key; it is not dropped
    void entry(int tag, Verdict verdict, int depth, ByteSink out) throws MalformedRequestException {
        out.putVarint(Integer.toUnsignedLong(tag));
        int start = out.openShort();
        sized(KEY, wire.bytes(), values.key, out);
        if (verdict.isHashed() && values.letter != 'n') {
            hash(out);
        } else {
            value(VALUE, verdict, depth, out);
        }
        out.closeShort(start);
    }

    private void hash(ByteSink out) throws MalformedRequestException {
        byte letter = values.letter;
        long content =
                AnyValues.isNested(letter) ? values.rendered(letter, values.content, texts, null) : values.content;
        byte[] hash = row.hashedValues.of(letter, content, texts);
        texts.truncate(0);
        out.putTag(VALUE);
        int start = out.openShort();
        sized(STRING, hash, Slice.of(0, TextHashes.LENGTH), out);
        out.closeShort(start);
    }

    /// Writes the AnyValue that [AnyValues#open] has opened.
    void value(int tag, Verdict owner, int depth, ByteSink out) throws MalformedRequestException {
        long content = values.content;
        out.putVarint(Integer.toUnsignedLong(tag));
        int start = out.openShort();
        switch (values.letter) {
            case 's' -> text(STRING, content, owner, out);
            case 'x' -> sized(BYTES, wire.bytes(), content, out);
            case 'a' -> elements(ARRAY, content, owner, depth + 1, out);
            case 'k' -> elements(KVLIST, content, owner, depth + 1, out);
            case 'b', 'i' -> {
                out.putTag(values.letter == 'b' ? BOOL : INT);
                out.putVarint(content);
            }
            case 'd' -> {
                out.putTag(DOUBLE);
                out.putFixed64(content);
            }
            default -> {}
        }
        out.closeShort(start);
    }

    /// Writes a field with a string.
    void text(int tag, long content, Verdict owner, ByteSink out) throws MalformedRequestException {
        Bytes redacted = row.redacted(content, owner, ByteSink.MAX_BYTES);
        if (redacted == null) {
            sized(tag, wire.bytes(), content, out);
        } else {
            sized(tag, redacted.array(), Slice.of(0, redacted.size()), out);
        }
    }

    private void elements(int tag, long content, Verdict owner, int depth, ByteSink out)
            throws MalformedRequestException {
        out.putTag(tag);
        int start = out.openShort();
        int end = Slice.end(content);
        int at = Slice.at(content);
        while (at < end) {
            long head = wire.head(at, end);
            at = wire.skip(head, end);
            if (Wire.tag(head) != ELEMENT) {
                continue;
            }
            long element = wire.slice(Wire.behind(head), end);
            if (tag == ARRAY) {
                values.open(element, depth);
                value(ELEMENT, owner, depth, out);
                continue;
            }
            values.openEntry(element, depth);
            Verdict verdict = row.rules.secrets().ofMember(owner, KeyNames.text(wire.bytes(), values.key));
            if (!verdict.isDropped()) {
                entry(ELEMENT, verdict, depth, out);
            }
        }
        out.closeShort(start);
    }

    private static void sized(int tag, byte[] source, long content, ByteSink out) throws MalformedRequestException {
        out.putTag(tag);
        out.putVarint(Slice.length(content));
        out.put(source, Slice.at(content), Slice.length(content));
    }
}
