package io.openwit.wire.otlp;

import io.openwit.wire.columnar.bytes.Bytes;
import io.openwit.wire.columnar.bytes.Slice;
import io.openwit.wire.otlp.find.KeyHint;
import io.openwit.wire.otlp.rules.Secrets.Verdict;
import io.openwit.wire.otlp.rules.TextHashes;
import io.openwit.wire.otlp.wire.ByteSink;
import io.openwit.wire.otlp.wire.MalformedRequestException;
import io.openwit.wire.otlp.wire.Tags.ArrayTag;
import io.openwit.wire.otlp.wire.Tags.KeyValueTag;
import io.openwit.wire.otlp.wire.Tags.ValueTag;
import io.openwit.wire.otlp.wire.Wire;
import org.jspecify.annotations.Nullable;

/// Copies AnyValues in protobuf without the secrets in them, for [RedactedCopy]. Not thread-safe.
final class RedactedValues {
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
        int start = out.openShort(tag);
        KeyHint ofKey = depth == 1 || verdict.hint() == KeyHint.EXCEPTED ? KeyHint.EXCEPTED : KeyHint.NONE;
        put(KeyValueTag.KEY, values.key, row.redactor.of(wire.bytes(), values.key, ofKey, ByteSink.MAX_BYTES), out);
        if (verdict.isHashed() && values.letter != 'n') {
            hash(out);
        } else {
            value(KeyValueTag.VALUE, verdict, depth, out);
        }
        out.closeShort(start);
    }

    private void hash(ByteSink out) throws MalformedRequestException {
        byte letter = values.letter;
        long content =
                AnyValues.isNested(letter) ? values.rendered(letter, values.content, texts, null) : values.content;
        byte[] hash = row.hashedValues.of(letter, content, texts);
        texts.truncate(0);
        int start = out.openShort(KeyValueTag.VALUE);
        out.putField(ValueTag.STRING_VALUE, hash, Slice.of(0, TextHashes.LENGTH));
        out.closeShort(start);
    }

    /// Writes the AnyValue that [AnyValues#open] has opened.
    void value(int tag, Verdict owner, int depth, ByteSink out) throws MalformedRequestException {
        long content = values.content;
        int start = out.openShort(tag);
        switch (values.letter) {
            case 's' -> text(ValueTag.STRING_VALUE, content, owner, out);
            case 'x' -> out.putField(ValueTag.BYTES_VALUE, wire.bytes(), content);
            case 'a' -> elements(ValueTag.ARRAY_VALUE, content, owner, depth + 1, out);
            case 'k' -> elements(ValueTag.KVLIST_VALUE, content, owner, depth + 1, out);
            case 'b', 'i' -> {
                out.putTag(values.letter == 'b' ? ValueTag.BOOL_VALUE : ValueTag.INT_VALUE);
                out.putVarint(content);
            }
            case 'd' -> {
                out.putTag(ValueTag.DOUBLE_VALUE);
                out.putFixed64(content);
            }
            default -> {
            }
        }
        out.closeShort(start);
    }

    /// Writes a field with a string.
    void text(int tag, long content, Verdict owner, ByteSink out) throws MalformedRequestException {
        put(tag, content, row.redacted(content, owner, ByteSink.MAX_BYTES), out);
    }

    /// Writes a field with its redacted content, if there is one.
    void put(int tag, long content, @Nullable Bytes redacted, ByteSink out) throws MalformedRequestException {
        row.redactor.checkGrowth();
        if (redacted == null) {
            out.putField(tag, wire.bytes(), content);
        } else {
            out.putField(tag, redacted.array(), Slice.of(0, redacted.size()));
        }
    }

    private void elements(int tag, long content, Verdict owner, int depth, ByteSink out)
            throws MalformedRequestException {
        int start = out.openShort(tag);
        long first = wire.first(ArrayTag.VALUES, content);
        for (long element = first; element != 0; element = wire.after(element, ArrayTag.VALUES, content)) {
            if (tag == ValueTag.ARRAY_VALUE) {
                values.open(element, depth);
                value(ArrayTag.VALUES, owner, depth, out);
                continue;
            }
            values.openEntry(element, depth);
            Verdict verdict = row.rules.secrets().ofMember(owner, KeyNames.text(wire.bytes(), values.key));
            if (!verdict.isDropped()) {
                entry(ArrayTag.VALUES, verdict, depth, out);
            }
        }
        out.closeShort(start);
    }
}
