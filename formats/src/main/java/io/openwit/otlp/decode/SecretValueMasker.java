package io.openwit.otlp.decode;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.columnar.bytes.Bytes;
import io.openwit.columnar.bytes.Slice;
import io.openwit.encoding.MalformedRequestException;
import io.openwit.encoding.OtlpTags.ValueTag;
import io.openwit.rules.AttributeDropAndHashRules.Verdict;
import io.openwit.rules.LineSearcher;
import io.openwit.rules.Redactor;
import io.openwit.rules.redact.CommandSecretFinder;
import io.openwit.rules.redact.FieldNameRedactionHint;
import io.openwit.rules.redact.SearchedText;
import io.openwit.rules.redact.SecretNameAsValueDetector;
import org.jspecify.annotations.Nullable;

/// Applies `redact` to the numbers and keys of a request, to bytes under a secret's name, and to the values of
/// [SecretNameAsValueDetector]. Letters and contents are as in [AnyValueReader]. Not thread-safe.
final class SecretValueMasker {
    /// Of the built-in kinds only a card is a number, of 13 to 16 digits.
    private static final double MIN_CARD = 4e12;

    private static final double MIN_CARD_OF_MEASUREMENT = 1e14;

    private static final double MAX_CARD = 1e16;

    private final RequestReaderState row;
    private final Bytes scratch = new Bytes(64);

    SecretValueMasker(RequestReaderState row) {
        this.row = row;
    }

    /// False if [#masked] leaves a value. The test is cheap, and counts nothing.
    boolean mayMask(byte letter, long content, FieldNameRedactionHint hint) {
        return mayBeSecret(letter, hint) || mayHaveMatch(letter, content);
    }

    /// Whether a key can make a value of this type a secret. Under a name such as `token`, a double is a measurement.
    private static boolean mayBeSecret(byte letter, FieldNameRedactionHint hint) {
        return switch (letter) {
            case 'x' -> hint.namesSecret();
            case 'i' -> hint.namesPassword() || hint == FieldNameRedactionHint.TOKEN;
            case 'd' -> hint.namesPassword();
            default -> false;
        };
    }

    private boolean mayHaveMatch(byte letter, long content) {
        if (!row.redactor.isOn() || (letter != 'i' && letter != 'd')) {
            return false;
        }
        double size = size(letter, content);
        return ((size >= MIN_CARD && size < MAX_CARD) || row.redactor.mayMatchInteger(size)) && size == (long) size;
    }

    private static double size(byte letter, long content) {
        return Math.abs(letter == 'i' ? (double) content : Double.longBitsToDouble(content));
    }

    /// Returns the string that replaces a number or bytes as a whole; null if the value stays, or has another type.
    @Nullable
    Bytes masked(byte letter, long content, @Nullable Verdict owner) {
        if (owner == null) {
            return null;
        }
        Bytes byName = null;
        if (mayBeSecret(letter, owner.hint())) {
            long text = row.storedText(letter, content, scratch);
            byName = row.redactor.ofScalar(scratch.array(), text, owner.hint(), row.maxValueBytes());
        }
        boolean isSearched = owner.hint() != FieldNameRedactionHint.EXCEPTED && mayHaveMatch(letter, content);
        return byName == null && isSearched ? maskedNumber(letter, content, owner.hint()) : byName;
    }

    /// Some parsers of JSON make each number a double, so a whole double is searched as an int, without its exponent.
    private @Nullable Bytes maskedNumber(byte letter, long content, FieldNameRedactionHint hint) {
        long whole = letter == 'i' ? content : (long) Double.longBitsToDouble(content);
        boolean mayBeCard = hint != FieldNameRedactionHint.TECHNICAL
                && (hint != FieldNameRedactionHint.MEASUREMENT || size(letter, content) >= MIN_CARD_OF_MEASUREMENT);
        byte[] mask = searcher().maskedNumber(Long.toString(whole).getBytes(UTF_8),
                mayBeCard ? FieldNameRedactionHint.NONE : FieldNameRedactionHint.TECHNICAL);
        if (mask == null) {
            return null;
        }
        Bytes copy = new Bytes(mask.length);
        copy.put(mask, 0, mask.length);
        return copy;
    }

    private LineSearcher searcher() {
        return new LineSearcher(row.redactor, row.rules.secrets());
    }

    /// Returns the key of an attribute with its replacements; null if it has none, or stays because a rule names it.
    @Nullable
    Bytes maskedKey(long key) {
        if (!row.redactor.finds(row.protobuf.bytes(), key, FieldNameRedactionHint.NONE)) {
            return null;
        }
        String name = StoredKeyNames.text(row.protobuf.bytes(), key);
        boolean stays = row.rules.ofRows().spellsOut(name)
                || row.rules.secrets().of(name).hint() == FieldNameRedactionHint.EXCEPTED
                || searcher().isLabel(name.getBytes(UTF_8));
        return stays ? null
                : row.redactor.of(row.protobuf.bytes(), key, FieldNameRedactionHint.NONE, Redactor.MAX_TEXT_BYTES);
    }

    /// Whether an entry with this key may give a hint to its neighbours.
    boolean isNameKey(long key) {
        return row.redactor.isOn() && (SecretNameAsValueDetector.isNameKey(text(key))
                || SecretNameAsValueDetector.isProgramKey(text(key)));
    }

    /// Whether an entry with this key may take a hint from its neighbours.
    boolean isValueKey(long key) {
        return row.redactor.isOn() && (SecretNameAsValueDetector.isValueKey(text(key))
                || SecretNameAsValueDetector.isArgumentsKey(text(key)));
    }

    /// The hint that an entry gives to the value keys beside it.
    FieldNameRedactionHint hintOfName(SearchedText key, byte letter, long content) {
        return letter == 's' ? SecretNameAsValueDetector.hintOfEntry(key, text(content)) : FieldNameRedactionHint.NONE;
    }

    /// As [#hintOfName], for any entry that [AnyValueReader#openEntry] has opened.
    FieldNameRedactionHint hintOfOpenEntry() {
        return row.redactor.isOn() ? hintOfName(text(row.values.key), row.values.letter, row.values.content)
                : FieldNameRedactionHint.NONE;
    }

    /// The verdict on an entry, given the strongest [#hintOfName] among its neighbours.
    Verdict ofEntry(Verdict verdict, long key, FieldNameRedactionHint ofNames) {
        return SecretNameAsValueDetector.appliesTo(text(key), ofNames) ? verdict.or(ofNames) : verdict;
    }

    /// The verdict on an element of an array.
    ///
    /// @param previous the element before it, if that is a string; otherwise 0
    /// @param isPair whether the array has only these two elements
    Verdict ofElement(Verdict ofArray, long previous, boolean isPair) {
        if (previous == 0 || !row.redactor.isOn()) {
            return ofArray;
        }
        return ofArray.hint() == FieldNameRedactionHint.CURL_ARGUMENT
                && CommandSecretFinder.isPairOption(text(previous))
                        ? ofArray.or(FieldNameRedactionHint.PAIR_ARGUMENT)
                        : ofArray.or(SecretNameAsValueDetector.hintOfElement(text(previous), isPair));
    }

    /// The verdict on an element of an array and on all later ones.
    ///
    /// @param before with `previous`: the two elements before it, as for [#ofElement]
    /// @param element its AnyValue
    Verdict ofRest(Verdict ofArray, long before, long previous, long element, boolean isLast)
            throws MalformedRequestException {
        if (previous == 0 || !row.redactor.isOn()) {
            return ofArray;
        }
        FieldNameRedactionHint hint = CommandSecretFinder.hintOfProgram(text(previous));
        return hint == FieldNameRedactionHint.NONE || CommandSecretFinder.isValueBetween(text(before),
                text(row.protobuf.first(ValueTag.STRING_VALUE, element)), isLast) ? ofArray : ofArray.or(hint);
    }

    private SearchedText text(long slice) {
        return new SearchedText(row.protobuf.bytes(), Slice.at(slice), Slice.length(slice));
    }
}
