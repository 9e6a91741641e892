package io.openwit.wire.loglines;

import io.openwit.wire.columnar.bytes.LittleEndian;
import io.openwit.wire.encoding.JsonMemberReader;
import io.openwit.wire.loglines.LogFieldNames.Name;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Caches what [LogFieldNames] says about keys, because the lines of a request repeat them. Not thread-safe.
public final class LogFieldNameCache {
    private static final int SLOT_BITS = 9;
    private static final Key UNKNOWN = key("", new byte[0], 0, 0);

    private final @Nullable Key[] slots = new Key[1 << SLOT_BITS];

    /// @param head with `tail`: the first and the last 8 bytes of `written`
    /// @param plain the result of [LogFieldNames#plain] for `object` and `written`
    /// @param isOrdinary whether the key neither fills a field nor tells which logger has written its line
    @SuppressWarnings("ArrayRecordComponent") // never compared
    public record Key(
            String object, byte[] written, long head, long tail, String plain, @Nullable Name name,
            boolean isOrdinary, boolean isOfConnection) {}

    /// @param object as in [LogFieldNames#plain]
    public Key of(String object, byte[] from, int at, int length) {
        if (length == 0 || length > LogFieldNames.MAX_BYTES) {
            return UNKNOWN;
        }
        long tail = length > Long.BYTES ? LittleEndian.getLong(from, at + length - Long.BYTES) : 0;
        long head = JsonMemberReader.head(from, at, length);
        long hash = head + 31 * tail + object.hashCode();
        int slot = (int) (hash * 0x9E3779B97F4A7C15L >>> (Long.SIZE - SLOT_BITS));
        Key key = slots[slot];
        if (key == null || key.head != head || key.tail != tail || key.written.length != length
                || (length > 2 * Long.BYTES && !Arrays.equals(key.written, 0, length, from, at, at + length))
                || !key.object.equals(object)) {
            key = key(object, Arrays.copyOfRange(from, at, at + length), head, tail);
            slots[slot] = key;
        }
        return key;
    }

    private static Key key(String object, byte[] written, long head, long tail) {
        String plain = LogFieldNames.plain(object, written, 0, written.length);
        return new Key(
                object, written, head, tail, plain, LogFieldNames.find(plain), LogFieldNames.isOrdinary(plain),
                LogFieldNames.isOfConnection(plain));
    }
}
