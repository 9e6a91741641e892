package io.openwit.otlp.decode;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.columnar.DictColumn;
import io.openwit.columnar.FingerprintHasher;
import io.openwit.columnar.MapColumn;
import io.openwit.columnar.bytes.Bytes;
import io.openwit.columnar.bytes.LittleEndian;
import io.openwit.columnar.bytes.Slice;
import io.openwit.otlp.shaping.AddedAttributes;
import io.openwit.rules.AttributeKeyRule;
import io.openwit.rules.AttributeKeyRules;
import io.openwit.rules.redact.SearchedText;
import io.openwit.rules.redact.SecretNameAsValueDetector;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntUnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// The keys of an attribute list in the order received, with everything that is computed once for them: their canonical
/// order, their hash, the names under which they are stored, and what was corrected for that. It has its own copy of
/// all texts. Not thread-safe.
final class AttributeKeyList {
    /// Place in the stored map of an entry that is not stored.
    static final int LEFT_OUT = -1;

    private static final int KEY_TAG = 1;

    /// Source: OpenTelemetry semantic conventions, "General log identification attributes".
    private static final byte[] UID = "log.record.uid".getBytes(UTF_8);

    /// Dictionary number of the types if all values are strings.
    private static final int NO_TYPES = DictColumn.NULL;

    private static final int UNKNOWN = -2;

    /// After so many consecutive new values at a position, the next ones are assumed to be new too.
    private static final int NOVEL_AFTER = 64;

    /// At such a position, one block of values in this many is looked up all the same.
    private static final int LOOK_UP_EVERY = 64;

    /// The bytes of all keys, one after another.
    private final byte[] bytes;

    private final long[] keys;

    private final EncodedKeyPrefix[] prefixes;

    /// Maps a position in the canonical order to a position in the order received.
    private final int[] order;

    /// The [AddedAttributes#code] of the last keys, and the number of the keys before them.
    final long added;

    private final int sent;

    /// The position of `log.record.uid` in the order received; -1 unless the client has sent that key.
    final int uidAt;

    private final long high;
    private final long low;

    /// The rules by which [#names] were made.
    private final AttributeKeyRules rules;

    private final StoredKeyNames names;

    /// The keys as strings; null until they are needed.
    private String @Nullable [] texts;

    /// The result of [#namesOfPair]; null until it is needed.
    private int @Nullable [] namesOfPair;

    /// The result of [#changedNames]; null until it is needed.
    private @Nullable Map<String, Optional<String>> changedNames;

    /// What the schema says of these keys. Null until [AttributeSchemaValidator] has seen them.
    @Nullable
    AttributeKeyVerdicts checks;

    /// Version of the map to which [#numbers] belong.
    private long mapVersion;

    /// For each stored name: its number in the map's dictionary.
    private final int[] numbers;

    /// For each position: how many consecutive values were new, and how many blocks have been assumed to be new.
    private final int[] news;

    private final int[] rounds;

    /// Type letters of the values of the last list, in the order received.
    private final byte[] letters;

    /// Changes when [#letters] change. Never 0.
    private int typesVersion = 1;

    /// The text with the stored types, and its number in the types column.
    private final byte[] types;

    private int typesNumber = UNKNOWN;

    /// Used by [AttributeListReader]: the last list that probably has these keys, and the round in which it was found.
    long round;

    int last;

    /// Copies the keys of `source`, which is sorted.
    ///
    /// @param kept whether the list will be looked up again and so needs its [#prefix]
    AttributeKeyList(AttributeKeySorter source, byte[] protobuf, FingerprintHasher fingerprint, AttributeKeyRules rules,
            StoredKeyNames names, long added, boolean kept) {
        this.rules = rules;
        this.names = names;
        this.added = added;
        int count = source.count();
        sent = AddedAttributes.sent(added, count);
        int keyBytes = 0;
        for (int i = 0; i < count; i++) {
            keyBytes += Slice.length(source.key(i));
        }
        bytes = new byte[keyBytes + Bytes.SLACK];
        keys = new long[count];
        prefixes = new EncodedKeyPrefix[kept ? count : 0];
        order = new int[count];
        numbers = new int[names.count()];
        news = new int[count];
        rounds = new int[count];
        letters = new byte[count + Bytes.SLACK];
        types = new byte[names.count() + Bytes.SLACK];
        int end = 0;
        int uid = -1;
        for (int i = 0; i < count; i++) {
            int length = Slice.length(source.key(i));
            System.arraycopy(protobuf, Slice.at(source.key(i)), bytes, end, length);
            keys[i] = Slice.of(end, length);
            if (kept) {
                prefixes[i] = new EncodedKeyPrefix(bytes, end, length);
            }
            if (i < sent && Arrays.equals(bytes, end, end + length, UID, 0, UID.length)) {
                uid = i;
            }
            end += length;
        }
        uidAt = uid;
        fingerprint.reset();
        for (int place = 0; place < count; place++) {
            int i = source.at(place);
            order[place] = i;
            if (i < sent) {
                fingerprint.add(KEY_TAG, bytes, Slice.at(keys[i]), Slice.length(keys[i]));
            }
        }
        high = fingerprint.high();
        low = fingerprint.low();
    }

    int count() {
        return keys.length;
    }

    AttributeKeyRules rules() {
        return rules;
    }

    StoredKeyNames names() {
        return names;
    }

    /// The keys in the order received. Invalid UTF-8 is corrected. The caller must not change the array.
    String[] texts() {
        String[] found = texts;
        if (found == null) {
            found = new String[keys.length];
            for (int i = 0; i < keys.length; i++) {
                found[i] = new String(bytes, Slice.at(keys[i]), Slice.length(keys[i]), UTF_8);
            }
            texts = found;
        }
        return found;
    }

    /// The sent keys that are stored under another name, or not at all. The empty text is no key.
    Map<String, Optional<String>> changedNames() {
        if (changedNames == null) {
            Set<String> stored = IntStream.range(0, names.count()).mapToObj(names::name).collect(Collectors.toSet());
            Map<String, Optional<String>> all = new HashMap<>();
            for (int place = 0; place < count(); place++) {
                String key = texts()[at(place)];
                int entry = names.entry(place);
                if (isSent(place) && !key.isEmpty()) {
                    all.putIfAbsent(key, entry == LEFT_OUT
                            ? nameOfStandIn(key).filter(stored::contains)
                            : Optional.of(names.name(entry)));
                }
            }
            all.entrySet().removeIf(each -> each.getValue().equals(Optional.of(each.getKey())));
            changedNames = all;
        }
        return changedNames;
    }

    /// An entry that is left out may have given way to an equal twin, or to an attribute of `set`.
    private Optional<String> nameOfStandIn(String key) {
        return rules.isPlain()
                ? Optional.of(key)
                : Optional.of(rules.of(key)).filter(rule -> !rule.isDropped()).map(AttributeKeyRule::name);
    }

    /// The positions, in the order received, of the keys that can hold the name of one of the
    /// [SecretNameAsValueDetector]. Empty if no key can hold its value. The caller must not change the array.
    int[] namesOfPair() {
        int[] found = namesOfPair;
        if (found == null) {
            boolean hasValue =
                    IntStream.range(0, keys.length).anyMatch(i -> SecretNameAsValueDetector.isValueKey(text(i)));
            boolean hasArguments =
                    IntStream.range(0, keys.length).anyMatch(i -> SecretNameAsValueDetector.isArgumentsKey(text(i)));
            found = IntStream.range(0, hasValue || hasArguments ? keys.length : 0)
                    .filter(i -> (hasValue && SecretNameAsValueDetector.isNameKey(text(i)))
                            || (hasArguments && SecretNameAsValueDetector.isProgramKey(text(i))))
                    .toArray();
            namesOfPair = found;
        }
        return found;
    }

    boolean isValueOfPair(int i) {
        return namesOfPair().length > 0
                && (SecretNameAsValueDetector.isValueKey(text(i)) || SecretNameAsValueDetector.isArgumentsKey(text(i)));
    }

    SearchedText text(int i) {
        return new SearchedText(bytes, Slice.at(keys[i]), Slice.length(keys[i]));
    }

    /// Whether the `i`th key in the order received has these bytes. False if there is no `i`th key.
    boolean has(int i, byte[] protobuf, int keyAt, int keyLength) {
        if (i >= keys.length) {
            return false;
        }
        long key = keys[i];
        return Slice.length(key) == keyLength && LittleEndian.equal(bytes, Slice.at(key), protobuf, keyAt, keyLength);
    }

    /// The first bytes of a KeyValue that has the `i`th key.
    EncodedKeyPrefix prefix(int i) {
        return prefixes[i];
    }

    /// Type letter of the `i`th value in the last list; 0 if there was none.
    byte letter(int i) {
        return letters[i];
    }

    /// Changes when [#letter] changes for any key. Never 0.
    int typesVersion() {
        return typesVersion;
    }

    /// The position in the order received of the key at `place` in the canonical order.
    int at(int place) {
        return order[place];
    }

    /// Whether the client has sent the key at `place`. Only such keys and their values enter a fingerprint.
    boolean isSent(int place) {
        return order[place] < sent;
    }

    /// Hash of the sent keys in canonical order, with [#low].
    long high() {
        return high;
    }

    long low() {
        return low;
    }

    /// Prepares [#numbers] and the types for a map and its types column.
    void enter(MapColumn map) {
        if (mapVersion != map.version()) {
            for (int i = 0; i < numbers.length; i++) {
                numbers[i] = names.number(i, map);
            }
            mapVersion = map.version();
            typesNumber = UNKNOWN;
        }
    }

    /// For each stored key, in storage order: its number in the map's dictionary.
    int[] numbers() {
        return numbers;
    }

    /// Whether the next values at a position are assumed to be new, without a look-up. Request ids are an example.
    boolean expectsNew(int place) {
        return news[place] >= NOVEL_AFTER && (++rounds[place] & LOOK_UP_EVERY - 1) != 0;
    }

    /// Notes how many values at a position were new in a look-up.
    void found(int place, int values, int fresh) {
        news[place] = fresh * 8L >= values * 7L ? Math.min(news[place], NOVEL_AFTER) + fresh : 0;
    }

    /// Returns the number that the types of a list's values have in the types column, and enters them if they are new.
    /// Usually they are the same as in the last list.
    ///
    /// @param source type letters in the order received: the first at `from`, the others at a distance of `stride`
    /// @return [#NO_TYPES] if all values are strings
    int typesNumber(byte[] source, int from, int stride, DictColumn column) {
        int others = 0;
        for (int i = 0; i < keys.length; i++) {
            others |= letters[i] ^ source[from + i * stride];
        }
        if (others != 0 || typesNumber == UNKNOWN) {
            typesVersion += others == 0 ? 0 : 2;
            for (int i = 0; i < keys.length; i++) {
                letters[i] = source[from + i * stride];
            }
            typesNumber = enterTypes(place -> stored(letters[order[place]], names.target(place)), column);
        }
        return typesNumber;
    }

    /// As [#typesNumber], for a list in which `redact` has made strings of other values.
    ///
    /// @param masked the indexes into `source` of those values
    int typesNumber(byte[] source, int from, int stride, BitSet masked, DictColumn column) {
        return enterTypes(place -> {
            int at = from + order[place] * stride;
            return masked.get(at) ? 's' : stored(source[at], names.target(place));
        }, column);
    }

    /// @param letterAt gives the stored type letter for a place in the canonical order
    private int enterTypes(IntUnaryOperator letterAt, DictColumn column) {
        boolean allTexts = true;
        for (int place = 0; place < order.length; place++) {
            int stored = names.entry(place);
            if (stored != LEFT_OUT) {
                int letter = letterAt.applyAsInt(place);
                types[stored] = (byte) (names.isRepeated(place) ? letter - 'a' + 'A' : letter);
                allTexts &= types[stored] == 's';
            }
        }
        return allTexts ? NO_TYPES : column.indexOf(types, 0, numbers.length);
    }

    /// The type letter with which a value is stored. An unset value stays unset.
    private static byte stored(byte letter, byte target) {
        if (target == 0 || letter == 'n') {
            return letter;
        }
        return AttributeKeyRule.isHashed(target) ? (byte) 's' : target;
    }

    static AttributeKeyList ofNoKeys(FingerprintHasher fingerprint) {
        return new AttributeKeyList(new AttributeKeySorter(0), new byte[Bytes.SLACK], fingerprint,
                AttributeKeyRules.NONE, StoredKeyNames.NONE, 0, true);
    }
}
