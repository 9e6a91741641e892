package io.openwit.otlp.decode;

import io.openwit.columnar.DictColumn;
import io.openwit.columnar.FingerprintHasher;
import io.openwit.columnar.MapColumn;
import io.openwit.columnar.bytes.Bytes;
import io.openwit.columnar.bytes.Slice;
import io.openwit.encoding.LargeRequestException;
import io.openwit.encoding.MalformedRequestException;
import io.openwit.otlp.shaping.AddedAttributes;
import io.openwit.rules.AttributeDropAndHashRules.Verdict;
import io.openwit.rules.AttributeKeyRule;
import io.openwit.rules.AttributeOwner;
import io.openwit.rules.Sha256TextHasher;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Collects attribute lists of the wire for a map column: the lists are added one by one, then read, fingerprinted and
/// stored together. Lists with the same keys form a group ([SameKeyAttributeLists]), which is processed position by
/// position.
///
/// ```
/// addRun …, end  once for each list
/// read           reads keys and values of all lists; finds what was corrected or exceeds a limit
/// store          once or more
/// ```
///
/// Each kind of owner (rows, resources, scopes, events …) has its own instance, because the lists of one kind usually
/// have the same keys. The keys of such lists need not be sorted again. Reused; not thread-safe.
final class AttributeListCollector {
    /// Number of lists for which the arrays have room at first.
    static final int FIRST_CAPACITY = 64;

    private final RequestReaderState row;
    private final AttributeKeyListCache known;
    final UnparsedAttributeSlices entries;
    private final ParsedAttributeLists table;
    private final AttributeListReader reader;
    private final AttributeColumnWriter columnWriter;

    private int lists;
    private int longest;

    /// Number of lists that have been read.
    private int listsRead;

    /// Receives fingerprints that the caller does not need.
    private long[] unused = new long[FIRST_CAPACITY];

    /// @param maxEntries most attributes that are stored of a list
    AttributeListCollector(RequestReaderState row, int maxEntries) {
        this(row, maxEntries, AttributeOwner.OTHER);
    }

    /// @param owner if the lists belong to rows, the number of a list is that of its row
    AttributeListCollector(RequestReaderState row, int maxEntries, AttributeOwner owner) {
        this.row = row;
        known = new AttributeKeyListCache(row.keysFingerprint);
        entries = new UnparsedAttributeSlices(row);
        table = new ParsedAttributeLists(known.none());
        reader = new AttributeListReader(row, entries, table, known, maxEntries, owner);
        columnWriter = new AttributeColumnWriter(row, table);
    }

    /// Removes all lists.
    void clear() {
        table.forgetKeys(0, lists);
        table.clear();
        entries.truncate(0);
        lists = 0;
        listsRead = 0;
        longest = 0;
    }

    int count() {
        return lists;
    }

    /// Bytes of the JSON of nested values. It can be several times as long as the values on the wire.
    int textBytes() {
        return table.texts.size();
    }

    /// Number of entries of the longest list, including lists of rejected rows.
    int longest() {
        return longest;
    }

    /// Removes the lists from `to` on.
    void truncate(int to) {
        if (to < lists) {
            if (to < listsRead) {
                table.leaveFrom(to);
                listsRead = to;
            }
            table.forgetKeys(to, lists);
            entries.truncate(to);
            lists = to;
        }
    }

    /// Adds a KeyValue and the KeyValues directly after it in the same field. Usually this is the whole list.
    ///
    /// @param tag tag of the field, below 128
    /// @param at position after the tag of the first KeyValue
    /// @return the position after the last one
    int addRun(int tag, int at, int end) throws MalformedRequestException {
        long first = row.protobuf.slice(at, end);
        entries.add(first);
        return entries.addShort(tag, Slice.end(first), end);
    }

    /// Closes the open list and opens the next one.
    void end() throws LargeRequestException {
        end(AddedAttributes.NONE);
    }

    void end(AddedAttributes ofRules) throws LargeRequestException {
        if (lists == unused.length) {
            grow(row.arrayLimits.ofLists(lists));
        }
        entries.end(lists, ofRules);
        longest = Math.max(longest, entries.count(lists++));
    }

    private void grow(int capacity) {
        entries.grow(capacity);
        table.grow(capacity);
        reader.grow(capacity);
        columnWriter.grow(capacity);
        unused = new long[capacity];
    }

    /// Reads the lists that were added after the last call.
    void read() throws MalformedRequestException {
        int from = listsRead;
        listsRead = lists;
        reader.read(from, lists);
    }

    /// Checks the first list as that of a resource; null if it fits the operator's schema.
    @Nullable
    SchemaViolation checkAsResource() {
        return row.validator.checkResource(table);
    }

    /// What was corrected in a list: one bit for each [io.openwit.otlp.answer.CorrectionReason].
    int corrections(int list) {
        return table.corrections[list];
    }

    /// Number of attributes of a list that are left out because of a limit.
    int dropped(int list) {
        return table.keysOf[list].names().beyondLimit();
    }

    /// Number of entries that a list has in the stored map.
    int stored(int list) {
        return table.keysOf[list].names().count();
    }

    /// As [AttributeKeyList#changedNames].
    Map<String, Optional<String>> changedNames(int list) {
        return table.keysOf[list].changedNames();
    }

    /// The string value of a key in the first list; 0 if there is none. If the key repeats, the first one in canonical
    /// order counts.
    long findText(byte[] key) {
        AttributeKeyList keyList = table.keysOf[0];
        for (int place = 0; place < keyList.count(); place++) {
            int i = keyList.at(place);
            int at = table.at(0, i);
            if (table.letters[at] == 's' && keyList.has(i, key, 0, key.length - Bytes.SLACK)) {
                return table.contents[at];
            }
        }
        return 0;
    }

    /// Identifies each row whose list has a usable `log.record.uid`. A uid that `set` or `rename` has created does not
    /// count, nor does a uid in a Kafka record or in a dead letter that was kept without its secrets.
    void identifyByUid(RowBlockCollector rows) {
        for (int g = 0; g < table.groupCount; g++) {
            SameKeyAttributeLists group = table.groups[g];
            for (int a = 0; group.keys.uidAt >= 0 && a < group.size; a++) {
                int at = group.valuesAt(group.keys.uidAt) + a;
                if (table.letters[at] == 's' && isUsableUid(table.contents[at])) {
                    rows.identify(table.members[group.membersAt + a]);
                }
            }
        }
    }

    /// Different events may share an empty uid, or one with a mask of `redact`, such as `<card>`.
    private boolean isUsableUid(long text) {
        byte[] bytes = row.protobuf.bytes();
        for (int at = Slice.at(text); at < Slice.end(text); at++) {
            if (bytes[at] == '<') {
                return false;
            }
        }
        return Slice.length(text) > 0;
    }

    /// Stores the service name of the first list, after the rules have been applied to it; null if there is none.
    void storeService(DictColumn column, byte[] key) {
        int[] places = table.keysOf[0].names().services();
        if (places == null) {
            row.append(column, row.cut(findText(key)));
            return;
        }
        for (int place : places) {
            int at = table.at(0, table.keysOf[0].at(place));
            byte target = table.keysOf[0].names().target(place);
            if (AttributeKeyRule.isHashed(target) && table.letters[at] != 'n') {
                byte[] hash = row.hashedValues.of(table.letters[at], table.contents[at], table.texts);
                column.append(hash, 0, Sha256TextHasher.LENGTH);
                return;
            }
            if (table.letters[at] == 's') {
                Verdict owner = reader.inside(table.keysOf[0], table.keysOf[0].at(place));
                Bytes redacted = row.redacted(table.contents[at], owner, row.maxValueBytes());
                if (redacted == null) {
                    row.append(column, row.cut(table.contents[at]));
                } else {
                    column.append(redacted.array(), 0, row.kept(redacted));
                }
                return;
            }
            if (target == 's' && table.letters[at] != 'n') {
                storeAsText(column, at, reader.inside(table.keysOf[0], table.keysOf[0].at(place)));
                return;
            }
        }
        column.appendNull();
    }

    /// Stores a number or bool that the schema makes a string.
    private void storeAsText(DictColumn column, int at, @Nullable Verdict owner) {
        if (row.secretMasker.masked(table.letters[at], table.contents[at], owner) instanceof Bytes mask) {
            column.append(mask.array(), 0, row.kept(mask));
        } else {
            long text = row.storedText(table.letters[at], table.contents[at], table.texts);
            column.append(table.texts.array(), Slice.at(text), Slice.length(text));
        }
    }

    /// Adds a list as received, in canonical order, to the open fingerprint.
    void addTo(int list, FingerprintHasher to) {
        AttributeKeyList keyList = table.keysOf[list];
        to.add(keyList.high(), keyList.low());
        for (int place = 0; place < keyList.count(); place++) {
            if (keyList.isSent(place)) {
                int at = table.at(list, keyList.at(place));
                row.values.add(table.letters[at], table.contents[at], table.texts);
            }
        }
    }

    /// Whether a string value of this list is not valid UTF-8. Call it after the lists have been stored.
    boolean isCorrected(int list) {
        AttributeKeyList keyList = table.keysOf[list];
        for (int place = 0; place < keyList.count(); place++) {
            int at = table.at(list, keyList.at(place));
            if (table.letters[at] == 's'
                    && keyList.names().entry(place) != AttributeKeyList.LEFT_OUT
                    && !AttributeKeyRule.isHashed(keyList.names().target(place))
                    && row.isCorrectedValue(table.contents[at])) {
                return true;
            }
        }
        return false;
    }

    /// Stores all lists. Use it for lists whose fingerprint [#addTo] has added.
    void store(MapColumn map, DictColumn types) {
        store(map, types, unused, unused);
    }

    /// Stores each list as a map with the types of its values, and adds it to its fingerprint.
    ///
    /// @param high with `low`: for each list, the fingerprint state of its owner; updated
    void store(MapColumn map, DictColumn types, long[] high, long[] low) {
        if (entries.isEmpty()) {
            map.appendEmpty(lists);
            types.appendNulls(lists);
            row.fingerprint.add(known.empty().high(), known.empty().low(), lists, high, low);
            return;
        }
        columnWriter.open(table.keysOf, lists, map);
        for (int g = 0; g < table.groupCount; g++) {
            if (table.groups[g].size > 0) {
                columnWriter.add(table.groups[g], map, types, high, low);
            }
        }
        columnWriter.close(lists, map, types);
    }
}
