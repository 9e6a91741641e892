package io.openwit.wire.otlp;

import io.openwit.wire.columnar.bytes.Bytes;
import io.openwit.wire.columnar.bytes.Slice;
import io.openwit.wire.redact.FieldNameRedactionHint;
import io.openwit.wire.redact.SearchedText;
import io.openwit.wire.redact.SecretNameAsValueDetector;
import io.openwit.wire.rules.AttributeDropAndHashRules.Verdict;
import org.jspecify.annotations.Nullable;

/// Applies what `redact` concludes from names to the values of a request: to numbers and bytes under a secret's name,
/// and to the values of [SecretNameAsValueDetector]. Letters and contents are as in [AnyValueReader]. Not thread-safe.
final class SecretValueMasker {
    private final RequestReaderState row;
    private final Bytes scratch = new Bytes(64);

    SecretValueMasker(RequestReaderState row) {
        this.row = row;
    }

    /// Whether a key can make a value of this type a secret. Under a name such as `token`, a double is a measurement.
    static boolean mayBeSecret(byte letter, FieldNameRedactionHint hint) {
        return switch (letter) {
            case 's', 'x' -> hint.namesSecret();
            case 'i' -> hint.namesPassword() || hint == FieldNameRedactionHint.TOKEN;
            case 'd' -> hint.namesPassword();
            default -> false;
        };
    }

    /// Returns the string that replaces a value as a whole; null unless the value's key makes it a secret.
    @Nullable
    Bytes masked(byte letter, long content, @Nullable Verdict owner) {
        if (owner == null || !mayBeSecret(letter, owner.hint())) {
            return null;
        }
        long text = letter == 's' ? content : row.storedText(letter, content, scratch);
        byte[] bytes = letter == 's' ? row.protobuf.bytes() : scratch.array();
        return row.redactor.ofScalar(bytes, text, owner.hint(), row.maxValueBytes());
    }

    boolean isNameKey(long key) {
        return row.redactor.isOn() && SecretNameAsValueDetector.isNameKey(text(key));
    }

    boolean isValueKey(long key) {
        return row.redactor.isOn() && SecretNameAsValueDetector.isValueKey(text(key));
    }

    /// The hint that the value of a name key gives to the value keys beside it.
    FieldNameRedactionHint hintOfName(byte letter, long content) {
        return letter == 's' ? SecretNameAsValueDetector.hintOfName(text(content)) : FieldNameRedactionHint.NONE;
    }

    /// As [#hintOfName], for any entry that [AnyValueReader#openEntry] has opened.
    FieldNameRedactionHint hintOfOpenEntry() {
        return isNameKey(row.values.key) ? hintOfName(row.values.letter, row.values.content)
                : FieldNameRedactionHint.NONE;
    }

    /// The verdict on an entry, given the strongest [#hintOfName] among its neighbours.
    Verdict ofEntry(Verdict verdict, long key, FieldNameRedactionHint ofNames) {
        return ofNames.namesSecret() && isValueKey(key) ? verdict.or(ofNames) : verdict;
    }

    /// The verdict on an element of an array.
    ///
    /// @param previous the element before it, if that is a string; otherwise 0
    /// @param isPair whether the array has only these two elements
    Verdict ofElement(Verdict ofArray, long previous, boolean isPair) {
        return previous != 0 && row.redactor.isOn()
                ? ofArray.or(SecretNameAsValueDetector.hintOfElement(text(previous), isPair))
                : ofArray;
    }

    private SearchedText text(long slice) {
        return new SearchedText(row.protobuf.bytes(), Slice.at(slice), Slice.length(slice));
    }
}
