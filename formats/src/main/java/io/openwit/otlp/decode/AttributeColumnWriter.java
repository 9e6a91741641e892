package io.openwit.otlp.decode;

import io.openwit.columnar.DictColumn;
import io.openwit.columnar.FingerprintHasher;
import io.openwit.columnar.MapColumn;
import io.openwit.columnar.StringDictionary;
import io.openwit.columnar.StringDictionaryLookupKeys;
import io.openwit.columnar.bytes.Bytes;
import io.openwit.columnar.bytes.LittleEndian;
import io.openwit.columnar.bytes.Slice;
import io.openwit.encoding.ProtobufReader;
import io.openwit.otlp.shaping.AddedAttributes;
import io.openwit.rules.AttributeDropAndHashRules;
import io.openwit.rules.AttributeDropAndHashRules.Verdict;
import io.openwit.rules.AttributeKeyRule;
import io.openwit.rules.AttributeTypeConverter;
import io.openwit.rules.Sha256TextHasher;
import io.openwit.rules.redact.FieldNameRedactionHint;
import io.openwit.rules.redact.SearchedText;
import io.openwit.rules.redact.SecretNameAsValueDetector;
import java.util.Arrays;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/// Stores each attribute list as a map and adds it to a fingerprint. Lists with the same keys are processed together,
/// position by position. Reused; not thread-safe.
///
/// ```
/// open        makes room for all lists
/// add …       once for each of the SameKeyAttributeLists
/// close       ends the maps
/// ```
final class AttributeColumnWriter {
    private final RequestReaderState row;
    private final ParsedAttributeLists table;
    private final ProtobufReader protobuf;
    private final AnyValueReader values;
    private final FingerprintHasher fingerprint;
    private final NumberTextCache scalars;

    /// JSON of nested values, and scratch space for other texts.
    private final Bytes texts;

    /// For each list: where its map begins, later where it ends; and the dictionary number of its types.
    private int[] maps = new int[64];

    private int[] types = new int[64];

    /// For each list of a group: where its map begins, and the state of its fingerprint.
    private int[] mapsFrom = new int[64];

    private long[] highs = new long[64];
    private long[] lows = new long[64];

    /// They take the place of the fingerprints while the values of [AddedAttributes] are stored.
    private long[] unusedHighs = new long[64];

    private long[] unusedLows = new long[64];

    /// For each value at one position: its dictionary key, and its number in the map's dictionary.
    private StringDictionaryLookupKeys textKeys = new StringDictionaryLookupKeys(64);

    private int[] numbers = new int[64];

    /// For each list of a group whose keys can be a pair: the hint of its name.
    private FieldNameRedactionHint[] ofNames = new FieldNameRedactionHint[64];

    /// The indexes into the table of the group's values that `redact` has made strings.
    private final BitSet masked = new BitSet();

    AttributeColumnWriter(RequestReaderState row, ParsedAttributeLists table) {
        this.row = row;
        this.table = table;
        texts = table.texts;
        protobuf = row.protobuf;
        values = row.values;
        fingerprint = row.fingerprint;
        scalars = new NumberTextCache(row.values);
    }

    /// Makes room for more lists.
    void grow(int lists) {
        maps = new int[lists];
        types = new int[lists];
        mapsFrom = new int[lists];
        highs = new long[lists];
        lows = new long[lists];
        unusedHighs = new long[lists];
        unusedLows = new long[lists];
        textKeys = new StringDictionaryLookupKeys(lists);
        numbers = new int[lists];
        ofNames = new FieldNameRedactionHint[lists];
    }

    void open(AttributeKeyList[] keysOf, int lists, MapColumn map) {
        int size = 0;
        for (int list = 0; list < lists; list++) {
            maps[list] = size;
            size += keysOf[list].names().count();
        }
        int start = map.open(size);
        for (int list = 0; list < lists; list++) {
            maps[list] += start;
        }
    }

    /// Stores the lists of a group.
    ///
    /// @param high with `low`: for each list, the fingerprint state of its owner; updated
    void add(SameKeyAttributeLists group, MapColumn map, DictColumn types, long[] high, long[] low) {
        int[] members = table.members;
        byte[] letters = table.letters;
        AttributeKeyList keyList = group.keys;
        int first = group.membersAt;
        int count = group.size;
        keyList.enter(map);
        for (int a = 0; a < count; a++) {
            int list = members[first + a];
            mapsFrom[a] = maps[list];
            highs[a] = high[list];
            lows[a] = low[list];
        }
        if (group.isDense) {
            map.keys(keyList.numbers(), mapsFrom[0], count);
        } else {
            map.keys(keyList.numbers(), mapsFrom, count);
        }
        fingerprint.add(keyList.high(), keyList.low(), count, highs, lows);
        if (row.redactor.isOn() && keyList.namesOfPair().length > 0) {
            readNames(group);
        }
        masked.clear();
        for (int place = 0; place < keyList.count(); place++) {
            boolean isAdded = !keyList.isSent(place);
            if (isAdded) {
                swapFingerprints();
            }
            storePlace(group, place, letters, table.contents, map);
            if (isAdded) {
                swapFingerprints();
            }
        }
        int size = keyList.numbers().length;
        int typesNumber = keyList.typesNumber(letters, group.valuesAt, group.stride, types);
        for (int a = 0; a < count; a++) {
            int list = members[first + a];
            high[list] = highs[a];
            low[list] = lows[a];
            maps[list] += size;
            this.types[list] = typesNumber;
        }
        for (int a = 1; a < count && group.isMixed; a++) {
            this.types[members[first + a]] = keyList.typesNumber(letters, group.valuesAt + a, group.stride, types);
        }
        for (int a = 0; a < count && !masked.isEmpty(); a++) {
            int list = members[first + a];
            this.types[list] = keyList.typesNumber(letters, group.valuesAt + a, group.stride, masked, types);
        }
    }

    private void swapFingerprints() {
        long[] high = highs;
        long[] low = lows;
        highs = unusedHighs;
        lows = unusedLows;
        unusedHighs = high;
        unusedLows = low;
    }

    private void readNames(SameKeyAttributeLists group) {
        Arrays.fill(ofNames, 0, group.size, FieldNameRedactionHint.NONE);
        for (int name : group.keys.namesOfPair()) {
            int at = group.valuesAt(name);
            SearchedText key = group.keys.text(name);
            for (int a = 0; a < group.size; a++) {
                ofNames[a] =
                        ofNames[a].or(row.secretMasker.hintOfName(key, table.letters[at + a], table.contents[at + a]));
            }
        }
    }

    void close(int lists, MapColumn map, DictColumn types) {
        map.close(maps, lists);
        types.appendIndices(this.types, lists);
    }

    /// Stores the values of all lists at one position of the canonical order, and adds them to the fingerprints.
    private void storePlace(SameKeyAttributeLists group, int place, byte[] letters, long[] contents, MapColumn map) {
        AttributeKeyList keyList = group.keys;
        int count = group.size;
        int at = group.valuesAt(keyList.at(place));
        int entry = keyList.names().entry(place);
        byte letter = letters[at];
        byte target = keyList.names().target(place);
        boolean isUsual = letter == 's' || letter == 'i' || letter == 'd';
        AttributeDropAndHashRules secrets = row.rules.secrets();
        Verdict ofKey = secrets.reachesIntoValues() ? secrets.inside(keyList.texts()[keyList.at(place)]) : null;
        boolean isOfPair = row.redactor.isOn() && keyList.isValueOfPair(keyList.at(place));
        SearchedText pairKey = isOfPair ? keyList.text(keyList.at(place)) : null;
        Verdict owner = ofKey != null && mayHaveSecrets(ofKey, pairKey, target, at, count) ? ofKey : null;
        if (!isUsual
                || owner != null
                || group.isCut
                || group.isMixed && !isOneKind(letters, at, count)
                || changesText(letter, target)) {
            storeMixed(at, entry, target, owner, pairKey, count, map);
            return;
        }
        if (entry == AttributeKeyList.LEFT_OUT) {
            addOnly(letter, contents, at, count);
            return;
        }
        StringDictionary known = map.texts();
        int before = known.size();
        boolean expectsNew = keyList.expectsNew(place);
        if (letter == 's') {
            storeTexts(contents, at, count, expectsNew, known);
        } else {
            values.addNumbers(letter, contents, at, count, highs, lows);
            if (expectsNew) {
                values.texts(letter, contents, at, count, known.texts(), numbers);
                known.enterWritten(numbers, count);
            } else {
                scalars.index(letter, contents, at, count, map, numbers);
            }
        }
        if (group.isDense) {
            map.values(numbers, mapsFrom[0] + entry, keyList.numbers().length, count);
        } else {
            map.values(numbers, mapsFrom, entry, count);
        }
        if (!expectsNew) {
            keyList.found(place, count, known.size() - before);
        }
    }

    /// Whether one of the values at a position may be a secret, or have one in it.
    private boolean mayHaveSecrets(Verdict owner, @Nullable SearchedText pairKey, byte target, int at, int count) {
        for (int i = 0; i < count; i++) {
            byte letter = table.letters[at + i];
            long text = table.contents[at + i];
            FieldNameRedactionHint hint = takesHint(pairKey, i) ? owner.hint().or(ofNames[i]) : owner.hint();
            boolean mayHaveSecret = letter == 's'
                    ? row.mayHaveKeys(text) || row.redactor.finds(protobuf.bytes(), text, hint)
                            || (!isStoredAsString(letter, target) && row.isMaskedAlready(letter, text))
                    : row.secretMasker.mayMask(letter, text, hint);
            if (mayHaveSecret) {
                return true;
            }
        }
        return false;
    }

    /// Whether the name in the `i`th list of a group gives its hint to the value of a key.
    private boolean takesHint(@Nullable SearchedText pairKey, int i) {
        return pairKey != null && SecretNameAsValueDetector.appliesTo(pairKey, ofNames[i]);
    }

    private static boolean isStoredAsString(byte letter, byte target) {
        return letter == 's' && (target == 0 || target == 's');
    }

    /// Whether values of a type are stored with another text than they were received.
    private static boolean changesText(byte letter, byte target) {
        return target != 0 && (AttributeKeyRule.isHashed(target) || AttributeTypeConverter.changeText(letter, target));
    }

    /// Adds values that are not stored to the fingerprints.
    private void addOnly(byte letter, long[] contents, int at, int count) {
        if (letter == 's') {
            fingerprint.add(AnyValueReader.TEXT_TAG, protobuf.bytes(), contents, at, 0, count, highs, lows, textKeys);
        } else {
            values.addNumbers(letter, contents, at, count, highs, lows);
        }
    }

    private static boolean isOneKind(byte[] letters, int at, int count) {
        int others = 0;
        for (int i = 1; i < count; i++) {
            others |= letters[at + i] ^ letters[at];
        }
        return others == 0;
    }

    private void storeTexts(long[] contents, int at, int count, boolean expectsNew, StringDictionary known) {
        byte[] bytes = protobuf.bytes();
        if (isShared(contents, at, count)) {
            int from = Slice.at(contents[at]);
            int length = Slice.length(contents[at]);
            int hash = fingerprint.add(AnyValueReader.TEXT_TAG, bytes, from, length, count, highs, lows);
            Arrays.fill(numbers, 0, count, known.index(bytes, from, length, hash));
            return;
        }
        if (expectsNew) {
            fingerprint.add(AnyValueReader.TEXT_TAG, bytes, contents, at, 0, count, highs, lows, textKeys);
            known.enter(bytes, contents, at, count, numbers);
            return;
        }
        int done =
                row.frequentTexts.add(AnyValueReader.TEXT_TAG, bytes, contents, at, count, highs, lows, known, numbers);
        fingerprint.add(AnyValueReader.TEXT_TAG, bytes, contents, at, done, count, highs, lows, textKeys);
        known.index(bytes, contents, at, done, count, textKeys, numbers);
    }

    /// Whether all strings are equal, as they often are for a host or a process.
    private boolean isShared(long[] contents, int at, int count) {
        byte[] bytes = protobuf.bytes();
        int length = Slice.length(contents[at]);
        if (count == 1 || !haveSameEnds(bytes, contents, at, count)) {
            return false;
        }
        for (int i = at + 1; i < at + count && length > 16; i++) {
            if (!LittleEndian.equal(bytes, Slice.at(contents[at]), bytes, Slice.at(contents[i]), length)) {
                return false;
            }
        }
        return true;
    }

    /// Whether all strings have the same length, the same first bytes and the same last bytes.
    private static boolean haveSameEnds(byte[] bytes, long[] contents, int at, int count) {
        int length = Slice.length(contents[at]);
        int last = Math.max(0, length - 8);
        long mask = length == 0 ? 0 : -1L >>> 64 - 8 * Math.min(length, 8);
        long first = LittleEndian.getLong(bytes, Slice.at(contents[at]));
        long end = LittleEndian.getLong(bytes, Slice.at(contents[at]) + last);
        // Backwards, because lists with a few alternating values differ soonest at the end.
        for (int i = at + count - 1; i > at; i--) {
            int from = Slice.at(contents[i]);
            if (Slice.length(contents[i]) != length
                    || ((LittleEndian.getLong(bytes, from) ^ first
                            | LittleEndian.getLong(bytes, from + last) ^ end)
                            & mask)
                            != 0) {
                return false;
            }
        }
        return true;
    }

    /// Stores values one by one: values of different types, of a rare type, longer than the limit, or with another text
    /// than received.
    ///
    /// @param owner as from [AttributeDropAndHashRules#inside]
    /// @param pairKey the key of the values, if [#ofNames] may apply to them
    private void storeMixed(int at, int entry, byte target, @Nullable Verdict owner, @Nullable SearchedText pairKey,
            int count, MapColumn map) {
        for (int i = 0; i < count; i++) {
            byte letter = table.letters[at + i];
            long content = table.contents[at + i];
            fingerprint.resume(highs[i], lows[i]);
            values.add(letter, content, texts);
            fingerprint.save(highs, lows, i);
            if (entry == AttributeKeyList.LEFT_OUT) {
                continue;
            }
            Verdict verdict = owner != null && takesHint(pairKey, i) ? owner.or(ofNames[i]) : owner;
            boolean isString = isStoredAsString(letter, target);
            // A mask is a string, whatever type the schema declares.
            boolean isMask = !isString && letter == 's' && (row.isMaskedAlready(letter, content)
                    || (verdict != null && row.redactor.finds(protobuf.bytes(), content, verdict.hint())));
            if (isMask) {
                isString = true;
                masked.set(at + i);
            }
            Bytes mask = isString ? null : row.secretMasker.masked(letter, content, verdict);
            if (mask != null) {
                map.value(mapsFrom[i] + entry, map.texts().index(mask.array(), 0, row.kept(mask)));
                masked.set(at + i);
                continue;
            }
            byte type = AttributeKeyRule.type(target);
            if (AttributeTypeConverter.changeText(letter, type) && !isMask
                    && !row.hashedValues.isKept(letter, content)) {
                content = AttributeTypeConverter.converted(letter, content, type, protobuf.bytes());
                letter = type;
            }
            if (AttributeKeyRule.isHashed(target) && letter != 'n') {
                byte[] hash = row.hashedValues.of(letter, content, texts);
                map.value(mapsFrom[i] + entry, map.texts().index(hash, 0, Sha256TextHasher.LENGTH));
            } else {
                store(letter, content, isString ? verdict : null, map, mapsFrom[i] + entry);
            }
        }
    }

    private void store(byte letter, long content, @Nullable Verdict owner, MapColumn map, int at) {
        StringDictionary known = map.texts();
        Bytes redacted = letter == 's' ? row.redacted(content, owner, row.maxValueBytes()) : null;
        if (redacted != null) {
            map.value(at, known.index(redacted.array(), 0, row.kept(redacted)));
        } else if (letter == 'n') {
            map.noValue(at);
        } else if (letter == 's') {
            map.value(at, known.index(protobuf.bytes(), Slice.at(content), row.kept(letter, content)));
        } else {
            long text = row.storedText(letter, content, texts);
            map.value(at, known.index(texts.array(), Slice.at(text), Slice.length(text)));
        }
    }
}
