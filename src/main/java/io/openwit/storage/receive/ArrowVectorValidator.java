package io.openwit.storage.receive;

import io.openwit.base.model.MalformedBatchException;
import io.openwit.wire.columnar.bytes.Utf8;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import org.apache.arrow.memory.ArrowBuf;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.BitVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.IntVector;
import org.apache.arrow.vector.VarCharVector;
import org.apache.arrow.vector.complex.ListVector;
import org.apache.arrow.vector.complex.MapVector;
import org.apache.arrow.vector.complex.StructVector;
import org.apache.arrow.vector.dictionary.Dictionary;
import org.apache.arrow.vector.dictionary.DictionaryProvider;
import org.apache.arrow.vector.types.pojo.DictionaryEncoding;

/// Checks that the content of vectors is consistent. Buffers must be long enough, offsets ascending and in range,
/// dictionary indices valid, and text valid UTF-8. Map keys must be unique, as in all sealed rows.
/// Non-nullable columns must have no nulls.
///
/// Equivalent to `ValidateFull` in Arrow C++. Use one instance per batch; not thread-safe.
final class ArrowVectorValidator {
    private static final long ANY_HIGH_BIT = 0x8080808080808080L;

    /// Limits the keys in the dictionary of a map, because comparing them takes about 100 bytes of heap for each. A
    /// batch of the gateway has no room for so many.
    private static final int MAX_KEYS = 1 << 19;

    private final DictionaryProvider dictionaries;
    private final Map<Long, Integer> checkedDictionaries = new HashMap<>();
    private final Set<Long> distinctDictionaries = new HashSet<>();

    ArrowVectorValidator(DictionaryProvider dictionaries) {
        this.dictionaries = dictionaries;
    }

    /// @param count number of values to check, from the first
    void check(FieldVector vector, int count) throws MalformedBatchException {
        if (vector.getValueCount() < count) {
            throw wrong(vector, "has " + vector.getValueCount() + " values, expected " + count);
        }
        if (count == 0) {
            return;
        }
        checkCapacity(vector, "validity", vector.getValidityBuffer(), (count + 7) / 8);
        if (!vector.getField().isNullable() && hasNull(vector, count)) {
            throw wrong(vector, "has a null");
        }
        switch (vector) {
            case BitVector bits -> checkCapacity(vector, "data", bits.getDataBuffer(), (count + 7) / 8);
            case BaseFixedWidthVector fixed -> {
                checkCapacity(vector, "data", fixed.getDataBuffer(), (long) count * fixed.getTypeWidth());
                DictionaryEncoding encoding = vector.getField().getDictionary();
                if (encoding != null) {
                    checkIndices((IntVector) fixed, count, dictionarySize(vector, encoding.getId()));
                }
            }
            case VarCharVector text -> checkText(text, count);
            case MapVector map -> checkMap(map, count);
            case ListVector list -> check(list.getDataVector(), checkOffsets(list, list.getOffsetBuffer(), count));
            case StructVector struct -> {
                for (FieldVector child : struct.getChildrenFromFields()) {
                    check(child, count);
                }
            }
            default -> throw wrong(vector, "has a type that occurs in no schema");
        }
    }

    private static boolean hasNull(FieldVector vector, int count) {
        for (int i = 0; i < count; i++) {
            if (vector.isNull(i)) {
                return true;
            }
        }
        return false;
    }

    private static void checkIndices(IntVector indices, int count, int size) throws MalformedBatchException {
        boolean nullable = indices.getNullCount() > 0;
        for (int i = 0; i < count; i++) {
            if (!nullable || !indices.isNull(i)) {
                int index = indices.get(i);
                if (index < 0 || index >= size) {
                    throw wrong(indices, "points to entry " + index + " of a dictionary of " + size);
                }
            }
        }
    }

    /// Checks a dictionary on its first use, and returns its size.
    private int dictionarySize(FieldVector user, long id) throws MalformedBatchException {
        Integer known = checkedDictionaries.get(id);
        if (known != null) {
            return known;
        }
        Dictionary dictionary = dictionaries.lookup(id);
        if (dictionary == null) {
            throw wrong(user, "has no dictionary " + id);
        }
        FieldVector values = dictionary.getVector();
        int size = values.getValueCount();
        if (values.getNullCount() > 0) {
            throw wrong(user, "has a dictionary with a null");
        }
        check(values, size);
        checkedDictionaries.put(id, size);
        return size;
    }

    private void checkText(VarCharVector text, int count) throws MalformedBatchException {
        ArrowBuf offsets = text.getOffsetBuffer();
        int last = checkOffsets(text, offsets, count);
        checkCapacity(text, "data", text.getDataBuffer(), last);
        int first = offsets.getInt(0);
        if (first == last) {
            return;
        }
        ByteBuffer bytes = text.getDataBuffer().nioBuffer(first, last - first).order(ByteOrder.LITTLE_ENDIAN);
        if (isAscii(bytes)) {
            return;
        }
        // If all bytes together are valid UTF-8 and each value starts at a character boundary, then each value is
        // valid.
        int wrongAt = firstMalformed(bytes);
        if (wrongAt >= 0) {
            throw wrong(text, "is not UTF-8 at byte " + wrongAt);
        }
        for (int i = 0; i < count; i++) {
            int at = offsets.getInt(4L * i) - first;
            if (at < bytes.limit() && (bytes.get(at) & 0xc0) == 0x80) {
                throw wrong(text, "splits a character at the start of value " + i);
            }
        }
    }

    /// The index of the first sequence that is not UTF-8; -1 if there is none.
    private static int firstMalformed(ByteBuffer bytes) {
        byte[] piece = new byte[4096];
        for (int from = 0; from < bytes.limit();) {
            int end = Math.min(piece.length, bytes.limit() - from);
            bytes.get(from, piece, 0, end);
            int valid = 0;
            for (int width = 1; valid < end && width > 0; valid += width) {
                width = piece[valid] >= 0 ? 1 : Utf8.width(piece, valid, end);
            }
            if (valid == 0) {
                return from;
            }
            // The end of the piece may have cut a character, so the next piece begins with it.
            from += valid;
        }
        return -1;
    }

    private static boolean isAscii(ByteBuffer bytes) {
        int at = 0;
        long seen = 0;
        for (; at + 8 <= bytes.limit(); at += 8) {
            seen |= bytes.getLong(at);
        }
        for (; at < bytes.limit(); at++) {
            seen |= bytes.get(at) & 0x80;
        }
        return (seen & ANY_HIGH_BIT) == 0;
    }

    private void checkMap(MapVector map, int count) throws MalformedBatchException {
        int entries = checkOffsets(map, map.getOffsetBuffer(), count);
        if (entries == 0) {
            return;
        }
        StructVector pairs = (StructVector) map.getDataVector();
        check(pairs, entries);
        FieldVector keys = pairs.getChildrenFromFields().getFirst();
        if (hasNull(pairs, entries) || hasNull(keys, entries)) {
            throw wrong(map, "has a null entry or key");
        }
        long id = keys.getField().getDictionary().getId();
        checkDistinct(map, id);
        int[] lastMap = new int[dictionarySize(keys, id)];
        for (int i = 0; i < count; i++) {
            int end = map.getOffsetBuffer().getInt(4L * (i + 1));
            for (int at = map.getOffsetBuffer().getInt(4L * i); at < end; at++) {
                int key = ((IntVector) keys).get(at);
                if (lastMap[key] == i + 1) {
                    throw wrong(map, "has a duplicate key in value " + i);
                }
                lastMap[key] = i + 1;
            }
        }
    }

    /// Checks that the dictionary has no duplicate entries. Otherwise two different indices could mean the same key.
    private void checkDistinct(FieldVector user, long id) throws MalformedBatchException {
        if (!distinctDictionaries.add(id)) {
            return;
        }
        VarCharVector values = (VarCharVector) dictionaries.lookup(id).getVector();
        if (values.getValueCount() > MAX_KEYS) {
            throw wrong(user, "has " + values.getValueCount() + " different keys, the limit is " + MAX_KEYS);
        }
        Set<ByteBuffer> seen = new HashSet<>();
        for (int i = 0; i < values.getValueCount(); i++) {
            if (!seen.add(values.getDataBuffer().nioBuffer(values.getStartOffset(i), values.getValueLength(i)))) {
                throw wrong(user, "has a dictionary of keys with a duplicate entry");
            }
        }
    }

    /// @return the last offset, which is the number of values or bytes in use
    private static int checkOffsets(FieldVector vector, ArrowBuf offsets, int count) throws MalformedBatchException {
        checkCapacity(vector, "offsets", offsets, 4L * (count + 1));
        int before = offsets.getInt(0);
        if (before < 0) {
            throw wrong(vector, "has a negative offset");
        }
        for (int i = 1; i <= count; i++) {
            int next = offsets.getInt(4L * i);
            if (next < before) {
                throw wrong(vector, "has a descending offset at value " + i);
            }
            before = next;
        }
        return before;
    }

    private static void checkCapacity(FieldVector vector, String what, ArrowBuf buffer, long bytes)
            throws MalformedBatchException {
        if (buffer.capacity() < bytes) {
            throw wrong(vector, "has " + buffer.capacity() + " bytes of " + what + ", expected at least " + bytes);
        }
    }

    private static MalformedBatchException wrong(FieldVector vector, String what) {
        return new MalformedBatchException("column " + vector.getName() + " " + what);
    }
}
