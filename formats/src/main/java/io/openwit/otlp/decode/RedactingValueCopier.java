package io.openwit.otlp.decode;

import io.openwit.columnar.bytes.Bytes;
import io.openwit.columnar.bytes.Slice;
import io.openwit.encoding.ByteSink;
import io.openwit.encoding.MalformedRequestException;
import io.openwit.encoding.OtlpTags.ArrayTag;
import io.openwit.encoding.OtlpTags.KeyValueTag;
import io.openwit.encoding.OtlpTags.KvlistTag;
import io.openwit.encoding.OtlpTags.ValueTag;
import io.openwit.encoding.ProtobufReader;
import io.openwit.rules.AttributeDropAndHashRules.Verdict;
import io.openwit.rules.Sha256TextHasher;
import io.openwit.rules.redact.FieldNameRedactionHint;
import org.jspecify.annotations.Nullable;

/// Copies AnyValues in protobuf without the secrets in them, for [RedactingRequestCopier]. Not thread-safe.
final class RedactingValueCopier {
    private final RequestReaderState row;
    private final ProtobufReader protobuf;
    private final AnyValueReader values;
    private final Bytes texts = new Bytes(256);

    RedactingValueCopier(RequestReaderState row) {
        this.row = row;
        protobuf = row.protobuf;
        values = row.values;
    }

    /// Writes the KeyValue that [AnyValueReader#openEntry] has opened.
    ///
    /// @param verdict on its key; it is not dropped
    void entry(int tag, Verdict verdict, int depth, ByteSink out) throws MalformedRequestException {
        int start = out.openShort(tag);
        FieldNameRedactionHint ofKey =
                verdict.hint() == FieldNameRedactionHint.EXCEPTED ? verdict.hint() : FieldNameRedactionHint.NONE;
        Bytes key = depth == 1 ? row.secretMasker.maskedKey(values.key)
                : row.redactor.of(protobuf.bytes(), values.key, ofKey, ByteSink.MAX_BYTES);
        put(KeyValueTag.KEY, values.key, key, out);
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
                AnyValueReader.isNested(letter) ? values.rendered(letter, values.content, texts, null) : values.content;
        byte[] hash = row.hashedValues.of(letter, content, texts);
        texts.truncate(0);
        int start = out.openShort(KeyValueTag.VALUE);
        out.putField(ValueTag.STRING_VALUE, hash, Slice.of(0, Sha256TextHasher.LENGTH));
        out.closeShort(start);
    }

    /// Writes the AnyValue that [AnyValueReader#open] has opened.
    void value(int tag, Verdict owner, int depth, ByteSink out) throws MalformedRequestException {
        long content = values.content;
        int start = out.openShort(tag);
        Bytes masked = row.secretMasker.masked(values.letter, content, owner);
        if (masked != null) {
            put(ValueTag.STRING_VALUE, content, masked, out);
            out.closeShort(start);
            return;
        }
        switch (values.letter) {
            case 's' -> text(ValueTag.STRING_VALUE, content, owner, out);
            case 'x' -> out.putField(ValueTag.BYTES_VALUE, protobuf.bytes(), content);
            case 'a' -> elements(content, owner, depth + 1, out);
            case 'k' -> entries(content, owner, depth + 1, out);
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
            out.putField(tag, protobuf.bytes(), content);
        } else {
            out.putField(tag, redacted.array(), Slice.of(0, redacted.size()));
        }
    }

    private void elements(long array, Verdict owner, int depth, ByteSink out) throws MalformedRequestException {
        int start = out.openShort(ValueTag.ARRAY_VALUE);
        long before = 0;
        long previous = 0;
        int count = 0;
        Verdict ofRest = owner;
        for (long element = protobuf.first(ArrayTag.VALUES, array), next; element != 0; element = next) {
            next = protobuf.after(element, ArrayTag.VALUES, array);
            boolean isPair = ++count == 2 && next == 0;
            ofRest = row.secretMasker.ofRest(ofRest, before, previous, element, next == 0);
            Verdict verdict = row.secretMasker.ofElement(ofRest, previous, isPair);
            values.open(element, depth);
            before = previous;
            previous = values.letter == 's' ? values.content : 0;
            value(ArrayTag.VALUES, verdict, depth, out);
        }
        out.closeShort(start);
    }

    private void entries(long kvlist, Verdict owner, int depth, ByteSink out) throws MalformedRequestException {
        int tag = KvlistTag.VALUES;
        FieldNameRedactionHint ofNames = FieldNameRedactionHint.NONE;
        for (long entry = protobuf.first(tag, kvlist); entry != 0; entry = protobuf.after(entry, tag, kvlist)) {
            values.openEntry(entry, depth);
            ofNames = ofNames.or(row.secretMasker.hintOfOpenEntry());
        }
        int start = out.openShort(ValueTag.KVLIST_VALUE);
        for (long entry = protobuf.first(tag, kvlist); entry != 0; entry = protobuf.after(entry, tag, kvlist)) {
            values.openEntry(entry, depth);
            Verdict verdict = values.ofMember(owner, values.key, ofNames);
            if (!verdict.isDropped()) {
                entry(tag, verdict, depth, out);
            }
        }
        out.closeShort(start);
    }
}
