package io.openwit.otlp.decode;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.openwit.columnar.FingerprintHasher;
import io.openwit.columnar.bytes.Bytes;
import io.openwit.columnar.bytes.LittleEndian;
import io.openwit.columnar.bytes.Slice;
import io.openwit.columnar.bytes.Utf8;
import io.openwit.encoding.DecimalWriter;
import io.openwit.encoding.LargeRequestException;
import io.openwit.encoding.MalformedRequestException;
import io.openwit.encoding.OtlpMessageSchemas;
import io.openwit.encoding.OtlpTags.ArrayTag;
import io.openwit.encoding.OtlpTags.KeyValueTag;
import io.openwit.encoding.OtlpTags.KvlistTag;
import io.openwit.encoding.OtlpTags.ValueTag;
import io.openwit.encoding.ProtobufReader;
import io.openwit.otlp.answer.CorrectionReason;
import io.openwit.rules.AttributeDropAndHashRules;
import io.openwit.rules.AttributeDropAndHashRules.Verdict;
import io.openwit.rules.Sha256TextHasher;
import io.openwit.rules.redact.FieldNameRedactionHint;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Reads AnyValues. It opens one level, and renders nested values as canonical JSON while it adds them to the
/// fingerprint.
///
/// A letter names the type of a value: s string, i int, d double, b bool, x bytes, a array, k kvlist, n unset.
///
/// JSON form: an int is a bare number, a double has `.` or `E`, bytes are `{"$bytes":".."}` and non-finite doubles are
/// `{"$double":".."}`. A kvlist is an object with its keys sorted by their unsigned bytes. It is `{"$kv":[[k,v],..]}`
/// if a key repeats, is not UTF-8 or begins with `$`.
///
/// Not thread-safe.
final class AnyValueReader {
    private static final byte[] BYTES_OPEN = "{\"$bytes\":\"".getBytes(US_ASCII);
    private static final byte[] DOUBLE_OPEN = "{\"$double\":\"".getBytes(US_ASCII);
    private static final byte[] SPECIAL_CLOSE = "\"}".getBytes(US_ASCII);
    private static final byte[] KV_OPEN = "{\"$kv\":[".getBytes(US_ASCII);
    private static final byte[] KV_CLOSE = "]}".getBytes(US_ASCII);
    private static final byte[] OBJECT_OPEN = {'{'};
    private static final byte[] OBJECT_CLOSE = {'}'};
    private static final byte[] TRUE = "true".getBytes(US_ASCII);
    private static final byte[] FALSE = "false".getBytes(US_ASCII);
    private static final byte[] NULL = "null".getBytes(US_ASCII);
    private static final byte[] HEX = "0123456789abcdef".getBytes(US_ASCII);
    private static final byte[] BASE64 =
            "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/".getBytes(US_ASCII);

    /// Upper limit of JSON bytes for each byte of a value: a control character takes six.
    static final int JSON_GROWTH = 6;

    /// The fingerprint tag of a value is its type letter with this bit set.
    private static final int VALUE_TAG = 0x100;

    /// Fingerprint tag of a string.
    static final int TEXT_TAG = VALUE_TAG | 's';

    private static final int KEY_TAG = 0x200;
    private static final int END_TAG = 0x201;
    private static final int HASH_BYTES = 16;

    private final RequestReaderState row;
    private final ProtobufReader protobuf;
    private final FingerprintHasher fingerprint;
    private final DecimalWriter decimals = new DecimalWriter();

    /// Result of [#open]: the type letter, and the content. The content is a [Slice] (s, x, a, k) or the number (i, b,
    /// and d as raw bits).
    byte letter;

    long content;

    /// The key that [#openEntry] found.
    long key;

    /// Stack of the entries of the kvlists being rendered. Each entry has two slices: key and value.
    private long[] entries = new long[64];

    private int entryCount;

    /// Scratch arrays of [#sortEntries].
    private final AttributeKeySorter sorter = new AttributeKeySorter(64);

    private long[] sorted = new long[64];

    /// The text of a nested value is cut here, because it is already too long to be stored.
    private int textEnd = Integer.MAX_VALUE;

    AnyValueReader(RequestReaderState row) {
        this.row = row;
        protobuf = row.protobuf;
        fingerprint = row.fingerprint;
    }

    /// Reads one AnyValue. If several members of its oneof are set, the last one wins. Split arrays and kvlists are
    /// merged.
    ///
    /// @param depth nesting depth of this value; a plain body has depth 1
    void open(long value, int depth) throws MalformedRequestException {
        if (depth > row.limits.maxDepth()) {
            throw protobuf.malformed("values are nested deeper than " + row.limits.maxDepth(), Slice.at(value));
        }
        int end = Slice.end(value);
        int p = Slice.at(value);
        // Fast path for the most common value, a string and nothing else.
        if (end - p > 1 && protobuf.bytes()[p] == ValueTag.STRING_VALUE && protobuf.pass(p + 1, end) == end) {
            letter = 's';
            content = protobuf.content(end);
            return;
        }
        byte found = 'n';
        long foundContent = 0;
        while (p < end) {
            long head = protobuf.head(p, end);
            p = ProtobufReader.behind(head);
            int tag = ProtobufReader.tag(head);
            switch (tag) {
                case ValueTag.STRING_VALUE, ValueTag.ARRAY_VALUE, ValueTag.KVLIST_VALUE, ValueTag.BYTES_VALUE -> {
                    byte member = (byte) (tag == ValueTag.STRING_VALUE ? 's'
                            : tag == ValueTag.ARRAY_VALUE ? 'a'
                                    : tag == ValueTag.KVLIST_VALUE ? 'k' : 'x');
                    long part = protobuf.slice(p, end);
                    p = Slice.end(part);
                    checkNested(found, foundContent, depth);
                    if (found == member && (member == 'a' || member == 'k')) {
                        checkNested(member, part, depth);
                        foundContent = protobuf.merge(foundContent, part);
                    } else {
                        foundContent = part;
                    }
                    found = member;
                }
                case ValueTag.BOOL_VALUE, ValueTag.INT_VALUE, ValueTag.DOUBLE_VALUE, ValueTag.STRING_VALUE_STRINDEX -> {
                    checkNested(found, foundContent, depth);
                    long number = tag == ValueTag.DOUBLE_VALUE ? protobuf.fixed64(p, end) : protobuf.varint(p, end);
                    p = tag == ValueTag.DOUBLE_VALUE ? p + 8 : protobuf.next;
                    found = (byte) (tag == ValueTag.BOOL_VALUE ? 'b'
                            : tag == ValueTag.INT_VALUE ? 'i'
                                    : tag == ValueTag.DOUBLE_VALUE ? 'd' : 'n');
                    foundContent = tag == ValueTag.STRING_VALUE_STRINDEX ? 0
                            : tag == ValueTag.BOOL_VALUE && number != 0 ? 1 : number;
                }
                default -> p = protobuf.skip(head, end);
            }
        }
        letter = found;
        content = foundContent;
    }

    /// Checks a nested value that a later member of the oneof replaces. It is never rendered, but it must be well
    /// formed.
    private void checkNested(byte nested, long value, int depth) throws MalformedRequestException {
        // The parts of a merged value have been checked one by one.
        if (isNested(nested) && !protobuf.isMerged(value)) {
            int tag = nested == 'a' ? ValueTag.ARRAY_VALUE : ValueTag.KVLIST_VALUE;
            row.check.message(OtlpMessageSchemas.ANY_VALUE.inside(tag), value, depth);
        }
    }

    /// Whether the content of a value of this type has a length, and so can be too long.
    static boolean isSized(byte letter) {
        return letter == 's' || letter == 'x' || isNested(letter);
    }

    static boolean isNested(byte letter) {
        return letter == 'a' || letter == 'k';
    }

    /// Reads one KeyValue: stores its key in [#key] and opens its value like [#open].
    void openEntry(long entry, int depth) throws MalformedRequestException {
        findEntry(entry, depth);
        open(content, depth);
    }

    /// Finds the key and the value of a KeyValue. Parts of a split value are merged; a missing value is empty.
    private void findEntry(long entry, int depth) throws MalformedRequestException {
        long foundKey = 0;
        long value = 0;
        int end = Slice.end(entry);
        int p = Slice.at(entry);
        while (p < end) {
            long head = protobuf.head(p, end);
            p = ProtobufReader.behind(head);
            switch (ProtobufReader.tag(head)) {
                case KeyValueTag.KEY -> {
                    foundKey = protobuf.slice(p, end);
                    p = Slice.end(foundKey);
                }
                case KeyValueTag.VALUE -> {
                    long part = protobuf.slice(p, end);
                    p = Slice.end(part);
                    value = row.check.merge(OtlpMessageSchemas.ANY_VALUE, value, part, depth - 1);
                }
                default -> p = protobuf.skip(head, end);
            }
        }
        key = foundKey;
        content = value;
    }

    /// Renders a nested value as JSON. The fingerprint of its content is written as two words in front of the JSON.
    ///
    /// @param owner as from `AttributeDropAndHashRules.inside`. The JSON has no secrets, but the fingerprint is that of
    ///     the value as sent
    /// @return slice of the JSON in `texts`, for [#add] and for storing it
    long rendered(byte kind, long value, Bytes texts, @Nullable Verdict owner) throws MalformedRequestException {
        // A malformed request can end the rendering early and leave entries on the stack.
        entryCount = 0;
        int at = texts.size();
        texts.putLong(0);
        texts.putLong(0);
        fingerprint.reset();
        textEnd = at + HASH_BYTES + row.maxValueBytes() + 1;
        add(kind, value, 1, texts, owner);
        row.arrayLimits.ofText(texts.size());
        LittleEndian.putLong(texts.array(), at, fingerprint.stateHigh());
        LittleEndian.putLong(texts.array(), at + 8, fingerprint.stateLow());
        return Slice.of(at + HASH_BYTES, texts.size() - at - HASH_BYTES);
    }

    /// Adds a value that has been read to the fingerprint.
    ///
    /// @param value as in [#content]; for a nested value, the result of [#rendered] in `texts`
    void add(byte kind, long value, Bytes texts) {
        switch (kind) {
            case 's', 'x' -> row.add(VALUE_TAG | kind, value);
            case 'a', 'k' -> {
                int at = Slice.at(value) - HASH_BYTES;
                fingerprint.add(LittleEndian.getLong(texts.array(), at), LittleEndian.getLong(texts.array(), at + 8));
            }
            default -> addNumber(kind, value);
        }
    }

    /// Whether two values of one type are equal. They are given as for [#add].
    boolean areEqual(byte kind, long one, long other, Bytes texts) {
        byte[] in = isNested(kind) ? texts.array() : protobuf.bytes();
        return isSized(kind)
                ? Arrays.equals(in, Slice.at(one), Slice.end(one), in, Slice.at(other), Slice.end(other))
                : one == other;
    }

    /// Adds each number to its own fingerprint; see [FingerprintHasher#add].
    void addNumbers(byte kind, long[] numbers, int from, int count, long[] high, long[] low) {
        fingerprint.add((long) (VALUE_TAG | kind) << 32, numbers, from, kind == 'd', count, high, low);
    }

    private void addNumber(byte kind, long value) {
        fingerprint.add((long) (VALUE_TAG | kind) << 32, kind == 'd' ? FingerprintHasher.canonical(value) : value);
    }

    /// Adds a value to the fingerprint, and renders it if it is nested.
    ///
    /// @param text receives the JSON of an array or a kvlist; other values write nothing to it
    private void add(byte kind, long value, int depth, Bytes text, @Nullable Verdict owner)
            throws MalformedRequestException {
        switch (kind) {
            case 's', 'x' -> row.add(VALUE_TAG | kind, value);
            case 'a' -> array(value, depth, text, owner);
            case 'k' -> kvlist(value, depth, text, owner);
            default -> addNumber(kind, value);
        }
    }

    private void array(long value, int depth, Bytes text, @Nullable Verdict owner) throws MalformedRequestException {
        fingerprint.add((long) (VALUE_TAG | 'a') << 32, 0);
        text.put((byte) '[');
        long first = protobuf.first(ArrayTag.VALUES, value);
        long before = 0;
        long previous = 0;
        int count = 0;
        Verdict ofRest = owner;
        for (long element = first, next; element != 0; element = next) {
            if (element != first) {
                text.put((byte) ',');
            }
            next = protobuf.after(element, ArrayTag.VALUES, value);
            boolean isPair = ++count == 2 && next == 0;
            ofRest = ofRest == null ? null : row.secretMasker.ofRest(ofRest, before, previous, element, next == 0);
            Verdict verdict = ofRest == null ? null : row.secretMasker.ofElement(ofRest, previous, isPair);
            before = previous;
            previous = render(element, depth + 1, text, verdict) == 's' ? content : 0;
            text.truncate(Math.min(text.size(), textEnd));
        }
        text.put((byte) ']');
        fingerprint.add((long) END_TAG << 32, 0);
    }

    /// @return the type letter of the value
    private byte render(long value, int depth, Bytes text, @Nullable Verdict owner) throws MalformedRequestException {
        open(value, depth);
        byte kind = letter;
        add(kind, content, depth, text, owner);
        // Only a plain value is still open here: rendering a nested value opens its elements, and has already written
        // its text.
        if (!isNested(kind)) {
            plain(text, owner);
        }
        return kind;
    }

    /// Adds a value to the fingerprint, and renders its hash.
    private void renderHash(long value, int depth, Bytes text) throws MalformedRequestException {
        open(value, depth);
        byte kind = letter;
        long hashed = content;
        int from = text.size();
        int outerEnd = textEnd;
        // The hash must not depend on where the value stands in the text.
        textEnd = from + row.maxValueBytes() + 1;
        add(kind, hashed, depth, text, null);
        textEnd = outerEnd;
        if (kind == 'n') {
            put(NULL, text);
            return;
        }
        byte[] hash = row.hashedValues.of(kind, isNested(kind) ? Slice.of(from, text.size() - from) : hashed, text);
        text.truncate(from);
        escaped(hash, 0, Sha256TextHasher.LENGTH, text);
    }

    /// Writes the open value as JSON. It is neither an array nor a kvlist.
    private void plain(Bytes text, @Nullable Verdict owner) {
        Bytes masked = row.secretMasker.masked(letter, content, owner);
        if (masked != null) {
            escaped(masked.array(), 0, masked.size(), text);
            return;
        }
        switch (letter) {
            case 's' -> string(content, owner, text);
            case 'i' -> decimals.put(content, text);
            case 'b' -> put(content != 0 ? TRUE : FALSE, text);
            case 'x' -> {
                put(BYTES_OPEN, text);
                base64(shortened(content, row.maxValueBytes()), text);
                put(SPECIAL_CLOSE, text);
            }
            case 'd' -> {
                boolean finite = Double.isFinite(Double.longBitsToDouble(content));
                if (!finite) {
                    put(DOUBLE_OPEN, text);
                }
                decimals.put(Double.longBitsToDouble(content), text);
                if (!finite) {
                    put(SPECIAL_CLOSE, text);
                }
            }
            default -> put(NULL, text);
        }
    }

    private void kvlist(long value, int depth, Bytes text, @Nullable Verdict owner) throws MalformedRequestException {
        int first = entryCount;
        int tag = KvlistTag.VALUES;
        FieldNameRedactionHint ofNames = FieldNameRedactionHint.NONE;
        for (long entry = protobuf.first(tag, value); entry != 0; entry = protobuf.after(entry, tag, value)) {
            findEntry(entry, depth + 1);
            push();
            if (owner != null && row.secretMasker.isNameKey(key)) {
                open(content, depth + 1);
                ofNames = ofNames.or(row.secretMasker.hintOfOpenEntry());
            }
        }
        // Keys may be equal after their replacements.
        boolean redactsKeys = owner != null && owner.hint() != FieldNameRedactionHint.EXCEPTED && findsInKeys(first);
        boolean asPairs = sortEntries(first) || redactsKeys;
        fingerprint.add((long) (VALUE_TAG | 'k') << 32, entryCount - first);
        put(asPairs ? KV_OPEN : OBJECT_OPEN, text);
        int firstAt = text.size();
        for (int i = first; i < entryCount; i++) {
            Verdict verdict = owner == null ? null : ofMember(owner, entries[2 * i], ofNames);
            int entryAt = text.size();
            if (entryAt > firstAt) {
                text.put((byte) ',');
            }
            if (asPairs) {
                text.put((byte) '[');
            }
            row.add(KEY_TAG, entries[2 * i]);
            string(entries[2 * i], redactsKeys ? AttributeDropAndHashRules.KEPT : null, text);
            text.put((byte) (asPairs ? ',' : ':'));
            if (verdict != null && verdict.isHashed()) {
                renderHash(entries[2 * i + 1], depth + 1, text);
            } else {
                render(entries[2 * i + 1], depth + 1, text, verdict);
            }
            if (asPairs) {
                text.put((byte) ']');
            }
            // A dropped entry is rendered first, because rendering adds it to the fingerprint.
            text.truncate(Math.min(verdict != null && verdict.isDropped() ? entryAt : text.size(), textEnd));
        }
        put(asPairs ? KV_CLOSE : OBJECT_CLOSE, text);
        entryCount = first;
    }

    /// The verdict on an entry of a kvlist.
    ///
    /// @param ofNames as for [SecretValueMasker#ofEntry]
    Verdict ofMember(Verdict owner, long member, FieldNameRedactionHint ofNames) {
        Verdict verdict = row.rules.secrets().ofMember(owner, StoredKeyNames.text(protobuf.bytes(), member));
        return row.secretMasker.ofEntry(verdict, member, ofNames);
    }

    private boolean findsInKeys(int first) {
        for (int i = first; i < entryCount && row.redactor.isOn(); i++) {
            if (row.redactor.finds(protobuf.bytes(), entries[2 * i], FieldNameRedactionHint.NONE)) {
                return true;
            }
        }
        return false;
    }

    private void string(long value, @Nullable Verdict owner, Bytes text) {
        Bytes redacted = row.redacted(value, owner, row.maxValueBytes());
        if (redacted == null) {
            quoted(value, row.maxValueBytes(), text);
        } else {
            quoted(redacted.array(), Slice.of(0, redacted.size()), row.maxValueBytes(), text);
        }
    }

    private void push() throws LargeRequestException {
        if (entryCount * 2 == entries.length) {
            entries = Arrays.copyOf(entries, 2 * row.arrayLimits.ofValues(entryCount));
        }
        entries[entryCount * 2] = key;
        entries[entryCount * 2 + 1] = content;
        entryCount++;
    }

    /// Sorts the entries from `first` on by key. Entries with equal keys keep their order.
    ///
    /// @return whether the kvlist cannot be a JSON object: a key repeats, is not UTF-8 (and may repeat when it is
    ///     corrected), or begins with `$`
    private boolean sortEntries(int first) {
        int count = entryCount - first;
        sorter.clear();
        for (int i = 0; i < count; i++) {
            sorter.add(entries[2 * (first + i)]);
        }
        byte[] bytes = protobuf.bytes();
        boolean repeats = sorter.sort(bytes);
        if (sorted.length < 2 * count) {
            sorted = new long[4 * count];
        }
        boolean dollar = false;
        boolean invalid = false;
        for (int i = 0; i < count; i++) {
            int from = 2 * (first + sorter.at(i));
            System.arraycopy(entries, from, sorted, 2 * i, 2);
            long entryKey = entries[from];
            dollar |= Slice.length(entryKey) > 0 && bytes[Slice.at(entryKey)] == '$';
            invalid |= !Utf8.isValid(bytes, Slice.at(entryKey), Slice.length(entryKey));
        }
        System.arraycopy(sorted, 0, entries, 2 * first, 2 * count);
        return repeats || dollar || invalid;
    }

    /// Writes a string of the request as a JSON string. Invalid UTF-8 is corrected.
    ///
    /// A string longer than the limit is cut one byte beyond it, which is enough to show that the text is too long.
    ///
    /// @param limit limit of the whole text that contains this string
    void quoted(long value, int limit, Bytes text) {
        quoted(protobuf.bytes(), value, limit, text);
    }

    private void quoted(byte[] source, long value, int limit, Bytes text) {
        long written = shortened(value, limit);
        int from = Slice.at(written);
        int bytes = Slice.length(written);
        if (written == value && !Utf8.isValid(source, from, bytes)) {
            row.correct(CorrectionReason.UTF8);
            byte[] corrected = Utf8.corrected(source, from, bytes);
            escaped(corrected, 0, corrected.length, text);
        } else {
            escaped(source, from, bytes, text);
        }
    }

    private static long shortened(long value, int limit) {
        return Slice.length(value) <= limit ? value : Slice.of(Slice.at(value), limit + 1);
    }

    /// Writes bytes as a JSON string.
    static void escaped(byte[] source, int from, int bytes, Bytes text) {
        text.put((byte) '"');
        int plainFrom = from;
        int end = from + bytes;
        for (int i = from; i < end; i++) {
            int c = source[i] & 0xff;
            if (c >= 0x20 && c != '"' && c != '\\') {
                continue;
            }
            text.put(source, plainFrom, i - plainFrom);
            plainFrom = i + 1;
            text.put((byte) '\\');
            switch (c) {
                case '\b' -> text.put((byte) 'b');
                case '\f' -> text.put((byte) 'f');
                case '\n' -> text.put((byte) 'n');
                case '\r' -> text.put((byte) 'r');
                case '\t' -> text.put((byte) 't');
                case '"', '\\' -> text.put((byte) c);
                default -> {
                    text.put((byte) 'u');
                    text.put((byte) '0');
                    text.put((byte) '0');
                    text.put(HEX[c >>> 4]);
                    text.put(HEX[c & 15]);
                }
            }
        }
        text.put(source, plainFrom, end - plainFrom);
        text.put((byte) '"');
    }

    /// Writes a scalar of type i, d, b or x as it is stored in a map or a body.
    void text(byte kind, long value, Bytes text) {
        switch (kind) {
            case 'i' -> decimals.put(value, text);
            case 'd' -> decimals.put(Double.longBitsToDouble(value), text);
            case 'b' -> put(value != 0 ? TRUE : FALSE, text);
            default -> base64(value, text);
        }
    }

    /// Appends the texts of integers or doubles one after another.
    ///
    /// @param ends receives the end of each in `text`
    void texts(byte kind, long[] numbers, int from, int count, Bytes text, int[] ends) {
        if (kind == 'i') {
            decimals.putInts(numbers, from, count, text, ends);
        } else {
            decimals.putDoubles(numbers, from, count, text, ends);
        }
    }

    private void base64(long value, Bytes text) {
        byte[] source = protobuf.bytes();
        int from = Slice.at(value);
        int bytes = Slice.length(value);
        for (int i = 0; i < bytes; i += 3) {
            int left = bytes - i;
            int three = (source[from + i] & 0xff) << 16
                    | (left > 1 ? (source[from + i + 1] & 0xff) << 8 : 0)
                    | (left > 2 ? source[from + i + 2] & 0xff : 0);
            text.put(BASE64[three >>> 18]);
            text.put(BASE64[three >>> 12 & 63]);
            text.put(left > 1 ? BASE64[three >>> 6 & 63] : (byte) '=');
            text.put(left > 2 ? BASE64[three & 63] : (byte) '=');
        }
    }

    private static void put(byte[] ascii, Bytes text) {
        text.put(ascii, 0, ascii.length);
    }
}
