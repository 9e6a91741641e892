package io.openwit.otlp.decode;

import io.openwit.columnar.bytes.Bytes;
import io.openwit.columnar.bytes.Slice;
import io.openwit.encoding.MalformedRequestException;
import io.openwit.encoding.ProtobufReader;
import io.openwit.otlp.answer.CorrectionReason;
import io.openwit.otlp.shaping.AddedAttributes;
import io.openwit.rules.AttributeDropAndHashRules;
import io.openwit.rules.AttributeDropAndHashRules.Verdict;
import io.openwit.rules.AttributeKeyRules;
import io.openwit.rules.AttributeOwner;
import io.openwit.rules.redact.FieldNameRedactionHint;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Reads the keys and values of attribute lists from [UnparsedAttributeSlices] into [ParsedAttributeLists].
///
/// Lists that probably have known keys are read together, position by position. Any other list is read on its own, and
/// its keys become known. Reused; not thread-safe.
final class AttributeListReader {
    private static final BitSet NONE = new BitSet(0);

    private final RequestReaderState row;
    private final ProtobufReader protobuf;
    private final AnyValueReader values;
    private final UnparsedAttributeSlices entries;
    private final ParsedAttributeLists table;
    private final AttributeKeyListCache known;
    private final int maxEntries;
    private final AttributeOwner listOwner;

    /// Longest string that is stored whole and whose AnyValue has a length of one byte.
    private final int longestShort;

    /// The rules by which attributes are named and stored.
    private AttributeKeyRules rules = AttributeKeyRules.NONE;

    /// Links lists that probably have the same keys, until they are grouped.
    private int[] nextAlike = new int[AttributeListCollector.FIRST_CAPACITY];

    private long round;

    /// First entries of the lists that are being grouped.
    private int[] entriesFrom = new int[AttributeListCollector.FIRST_CAPACITY];

    /// The keys of a list whose keys are not known.
    private final AttributeKeySorter sorter = new AttributeKeySorter(64);

    /// @param maxEntries most attributes that are stored of a list
    AttributeListReader(
            RequestReaderState row, UnparsedAttributeSlices entries, ParsedAttributeLists table,
            AttributeKeyListCache known, int maxEntries, AttributeOwner listOwner) {
        this.row = row;
        this.entries = entries;
        this.table = table;
        this.known = known;
        this.maxEntries = maxEntries;
        this.listOwner = listOwner;
        protobuf = row.protobuf;
        values = row.values;
        longestShort = Math.min(row.limits.maxValueBytes(), ShortAttributeValueReader.LONGEST_TEXT);
    }

    /// Makes room for more lists.
    void grow(int lists) {
        nextAlike = new int[lists];
        entriesFrom = new int[lists];
    }

    /// Reads the lists from `from` to `lists`.
    void read(int from, int lists) throws MalformedRequestException {
        int firstGroup = table.groupCount;
        rules = row.rules.naming(listOwner);
        round++;
        AttributeKeyList[] keysOf = table.keysOf;
        for (int list = from; list < lists; list++) {
            table.corrections[list] = 0;
            boolean isAsBefore = list > from && entries.isLikely(keysOf[list - 1], list);
            keysOf[list] = isAsBefore ? keysOf[list - 1] : likelyKeys(list);
            chain(keysOf[list], list);
        }
        for (int list = from; list < lists; list++) {
            AttributeKeyList keyList = keysOf[list];
            if (keyList.round == round && keyList != known.none()) {
                keyList.round = 0;
                readAlike(keyList, list);
            }
        }
        for (int list = from; list < lists; list++) {
            if (keysOf[list] == known.none()) {
                readList(list);
            }
            table.corrections[list] |= keysOf[list].names().corrections();
        }
        for (int g = firstGroup; g < table.groupCount && listOwner == AttributeOwner.ROW; g++) {
            row.validator.see(table.groups[g], table.members, table.letters, table.contents);
        }
    }

    private AttributeKeyList likelyKeys(int list) {
        int count = entries.count(list);
        AttributeKeyList likely = count == 0 ? known.empty() : known.at(entries.signature(list));
        boolean fits = count == 0 || (likely.rules() == rules && likely.added == entries.added(list));
        return likely.count() == count && fits ? likely : known.none();
    }

    private void chain(AttributeKeyList keyList, int list) {
        nextAlike[list] = -1;
        if (keyList.round == round) {
            nextAlike[keyList.last] = list;
        }
        keyList.round = round;
        keyList.last = list;
    }

    /// Reads the lists that are linked from `first` on and probably have these keys. Lists that have other keys, or a
    /// value that is too long, are left to [#readList].
    private void readAlike(AttributeKeyList keyList, int first) throws MalformedRequestException {
        int from = table.membersEnd;
        for (int list = first; list >= 0; list = nextAlike[list]) {
            entriesFrom[table.membersEnd - from] = entries.first(list);
            table.members[table.membersEnd++] = list;
        }
        SameKeyAttributeLists group = table.open(from, keyList.count());
        group.keys = keyList;
        boolean all = true;
        for (int i = 0; i < keyList.count(); i++) {
            int at = group.valuesAt(i);
            entries.gather(entriesFrom, i, table.contents, at, group.size);
            all &= readPlace(group, i, at, at + group.size);
        }
        for (int a = 0; a < group.size && keyList.names().hasTwins(); a++) {
            int list = table.members[from + a];
            if (table.keysOf[list] == keyList && !keyList.names().fit(equality(list))) {
                table.keysOf[list] = known.none();
                all = false;
            }
        }
        for (int a = group.size - 1; a >= 0 && !all; a--) {
            if (table.keysOf[table.members[from + a]] == known.none()) {
                table.leave(group, a);
            }
        }
    }

    /// Reads the `i`th values of a group. Their KeyValues are stored from `from` to `end`.
    ///
    /// @return whether all have been read; a list whose value was not read loses its keys
    private boolean readPlace(SameKeyAttributeLists group, int i, int from, int end) throws MalformedRequestException {
        EncodedKeyPrefix prefix = group.keys.prefix(i);
        byte letter = group.keys.letter(i);
        Arrays.fill(table.letters, from, end, letter);
        boolean all = true;
        int at = from;
        while (at < end) {
            int same = prefix.findOther(protobuf.bytes(), table.contents, at, end);
            while (at < same) {
                at = readUsual(letter, prefix.length, at, same);
                if (at < same) {
                    int list = table.members[group.membersAt + at - from];
                    if (readOther(list, i, prefix.length, at, group.keys)) {
                        group.isMixed |= table.letters[at] != letter;
                    } else {
                        table.keysOf[list] = known.none();
                        all = false;
                    }
                    at++;
                }
            }
            if (same < end) {
                table.keysOf[table.members[group.membersAt + same - from]] = known.none();
                all = false;
                at = same + 1;
            }
        }
        return all;
    }

    /// Reads values as long as they have the same type as in the list before and the usual encoding.
    private int readUsual(byte letter, int head, int from, int end) {
        return switch (letter) {
            case 's' ->
                ShortAttributeValueReader.texts(protobuf.bytes(), table.contents, from, end, head, longestShort);
            case 'i' -> ShortAttributeValueReader.ints(protobuf.bytes(), table.contents, from, end, head);
            case 'd' -> ShortAttributeValueReader.doubles(protobuf.bytes(), table.contents, from, end, head);
            default -> from;
        };
    }

    /// Reads the `i`th value of a list, of any type. It begins `head` bytes after the start of its KeyValue.
    ///
    /// @return whether the value ends its KeyValue and can be read here
    private boolean readOther(int list, int i, int head, int at, AttributeKeyList keys)
            throws MalformedRequestException {
        int end = Slice.end(table.contents[at]);
        long value = protobuf.slice(Slice.at(table.contents[at]) + head, end);
        if (Slice.end(value) != end) {
            return false;
        }
        int correctionsBefore = row.takeCorrections();
        values.open(value, 1);
        byte letter = values.letter;
        long content = values.content;
        boolean isNested = AnyValueReader.isNested(letter);
        long growth = isNested ? AnyValueReader.JSON_GROWTH : 1;
        long mostBytes = AnyValueReader.isSized(letter) ? Slice.length(content) * growth : 0;
        // The name of a pair may not have been read yet.
        boolean needsWholeList = isNested && row.redactor.isOn() && keys.isValueOfPair(i);
        boolean fits = mostBytes <= row.maxValueBytes() && !needsWholeList;
        if (fits) {
            table.letters[at] = letter;
            table.contents[at] = isNested ? values.rendered(letter, content, table.texts, inside(keys, i)) : content;
            table.corrections[list] |= row.takeCorrections();
            // Hashes can be longer than the values that they replace.
            fits = !isNested || Slice.length(table.contents[at]) <= row.maxValueBytes();
        }
        row.takeCorrections();
        row.correct(correctionsBefore);
        return fits;
    }

    /// As [AttributeDropAndHashRules#inside], for the `i`th key.
    @Nullable
    Verdict inside(AttributeKeyList keys, int i) {
        AttributeDropAndHashRules secrets = rules.secrets();
        return secrets.reachesIntoValues() ? secrets.inside(keys.texts()[i]) : null;
    }

    /// Compares the values of a list that has been read.
    private StoredKeyNames.Equality equality(int list) {
        return (i, j) -> {
            int one = table.at(list, i);
            int other = table.at(list, j);
            return table.letters[one] == table.letters[other]
                    && values.areEqual(table.letters[one], table.contents[one], table.contents[other], table.texts);
        };
    }

    /// Reads a list that has unknown keys or an unusual encoding.
    private void readList(int list) throws MalformedRequestException {
        int first = entries.first(list);
        int count = entries.count(list);
        table.members[table.membersEnd++] = list;
        SameKeyAttributeLists group = table.open(table.membersEnd - 1, count);
        int at = group.valuesAt;
        sorter.clear();
        int correctionsBefore = row.takeCorrections();
        int keyBytes = 0;
        FieldNameRedactionHint ofNames = null;
        for (int i = 0; i < count; i++) {
            values.openEntry(entries.slice(first + i), 1);
            byte letter = values.letter;
            long content = values.content;
            long key = values.key;
            sorter.add(key);
            keyBytes += Slice.length(key);
            if (AnyValueReader.isNested(letter)) {
                AttributeDropAndHashRules secrets = rules.secrets();
                Verdict owner =
                        secrets.reachesIntoValues() ? secrets.inside(StoredKeyNames.text(protobuf.bytes(), key)) : null;
                if (owner != null && row.secretMasker.isValueKey(key)) {
                    ofNames = ofNames == null ? hintOfNames(first, count) : ofNames;
                    owner = row.secretMasker.ofEntry(owner, key, ofNames);
                }
                content = values.rendered(letter, content, table.texts, owner);
            }
            table.letters[at + i] = letter;
            table.contents[at + i] = content;
            group.isCut |= AnyValueReader.isSized(letter) && Slice.length(content) > row.maxValueBytes();
        }
        table.corrections[list] = row.takeCorrections();
        row.correct(correctionsBefore);
        group.isMixed = true;
        group.keys = keys(list, count, keyBytes, group.isCut ? unstorable(at, count) : NONE);
        table.keysOf[list] = group.keys;
        if (group.isCut && keepsLongValue(group.keys, at)) {
            table.corrections[list] |= CorrectionReason.TRUNCATED.bit();
        }
    }

    /// Whether a value above the limit is stored. One that a rule drops costs the row nothing.
    private boolean keepsLongValue(AttributeKeyList keys, int at) {
        return IntStream.range(0, keys.count()).filter(place -> keys.names().entry(place) != AttributeKeyList.LEFT_OUT)
                .map(place -> at + keys.at(place)).anyMatch(value -> AnyValueReader.isSized(table.letters[value])
                        && Slice.length(table.contents[value]) > row.maxValueBytes());
    }

    /// The strongest [SecretValueMasker#hintOfName] among entries.
    private FieldNameRedactionHint hintOfNames(int first, int count) throws MalformedRequestException {
        FieldNameRedactionHint hint = FieldNameRedactionHint.NONE;
        for (int i = 0; i < count; i++) {
            values.openEntry(entries.slice(first + i), 1);
            hint = hint.or(row.secretMasker.hintOfOpenEntry());
        }
        return hint;
    }

    /// Returns the known keys of a list that has been read, or makes them known.
    private AttributeKeyList keys(int list, int count, int keyBytes, BitSet unstorable) {
        int signature = entries.signature(list);
        long added = entries.added(list);
        AttributeKeyList candidate = known.at(signature);
        if (unstorable.isEmpty()
                && candidate.rules() == rules
                && candidate.added == added
                && isPresent(candidate, count)
                && (!candidate.names().hasTwins() || candidate.names().fit(equality(list)))) {
            return candidate;
        }
        byte[] bytes = protobuf.bytes();
        boolean repeats = sorter.sort(bytes);
        Map<Integer, String> masked = row.redactor.isOn() ? maskedKeys(AddedAttributes.sent(added, count)) : Map.of();
        StoredKeyNames names =
                StoredKeyNames.of(sorter, bytes, repeats, added, unstorable, maxEntries, rules, equality(list), masked);
        // The replacement in a key depends on the signal, and counts for each list.
        boolean kept = unstorable.isEmpty() && masked.isEmpty() && AttributeKeyListCache.keeps(count, keyBytes);
        AttributeKeyList keys = new AttributeKeyList(sorter, bytes, row.keysFingerprint, rules, names, added, kept);
        if (kept) {
            known.keep(signature, keys);
        }
        return keys;
    }

    /// Those of the first keys in [#sorter] that get or already have a replacement, by their positions.
    private Map<Integer, String> maskedKeys(int count) {
        Map<Integer, String> masked = new HashMap<>();
        for (int i = 0; i < count; i++) {
            if (row.secretMasker.maskedKey(sorter.key(i)) instanceof Bytes key) {
                masked.put(i, StoredKeyNames.text(key.array(), Slice.of(0, key.size())));
            } else if (row.isMaskedAlready((byte) 's', sorter.key(i))) {
                masked.put(i, StoredKeyNames.text(protobuf.bytes(), sorter.key(i)));
            }
        }
        return masked;
    }

    private boolean isPresent(AttributeKeyList list, int count) {
        if (list.count() != count) {
            return false;
        }
        for (int i = 0; i < count; i++) {
            if (!list.has(i, protobuf.bytes(), Slice.at(sorter.key(i)), Slice.length(sorter.key(i)))) {
                return false;
            }
        }
        return true;
    }

    /// Finds the nested values of a list that are longer than the limit. They cannot be cut, so they are left out.
    private BitSet unstorable(int at, int count) {
        BitSet found = new BitSet();
        for (int i = 0; i < count; i++) {
            if (AnyValueReader.isNested(table.letters[at + i])
                    && Slice.length(table.contents[at + i]) > row.maxValueBytes()) {
                found.set(i);
            }
        }
        return found;
    }
}
