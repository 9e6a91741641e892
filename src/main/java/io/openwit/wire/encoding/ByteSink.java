package io.openwit.wire.encoding;

import io.openwit.wire.columnar.bytes.LittleEndian;
import io.openwit.wire.columnar.bytes.Slice;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/// Builds protobuf bytes. It grows up to a limit, in memory that its owner lends. Reused; not thread-safe.
///
/// At least [#SLACK_BYTES] follow the last byte, because the wire reader may read over the end.
public final class ByteSink {
    public static final int SLACK_BYTES = 8;

    /// Bytes reserved for the length in front of a message: a padded varint. The length is written when the message is
    /// complete.
    static final int LENGTH_BYTES = 4;

    /// Largest capacity of a sink: the largest length that fits in [#LENGTH_BYTES].
    public static final int MAX_BYTES = (1 << 28) - 1;

    private static final int FIRST_BYTES = 1 << 12;

    /// Up to this many bytes are copied as four words.
    private static final int SHORT_BYTES = 32;

    private static final byte[] NOTHING = new byte[SLACK_BYTES];

    private final Memory memory;
    private int maxBytes;
    private byte[] bytes = NOTHING;
    private int length;

    /// Lends arrays to a sink, so that the owner can limit their total size.
    public interface Memory {
        /// Replaces an array by a larger one.
        ///
        /// @param array the array that this method returned before, or an empty one on the first call; the call takes
        ///     it back unless it fails
        /// @param used number of bytes to copy to the start of the larger array
        /// @param size smallest length of the larger array
        /// @return the larger array; null if there is no room at the moment
        byte @Nullable [] grow(byte[] array, int used, int size);

        /// Takes an array back.
        void release(byte[] array);
    }

    /// Allocates on the Java heap, without a limit across sinks.
    private static final class Heap implements Memory {
        @Override
        public byte[] grow(byte[] array, int used, int size) {
            return Arrays.copyOf(array, size);
        }

        @Override
        public void release(byte[] array) {}
    }

    /// @param maxBytes largest size of the request, at most [#MAX_BYTES]; beyond it, writes throw
    ///     [LargeRequestException]
    public ByteSink(int maxBytes, Memory memory) {
        this.memory = memory;
        growUpTo(maxBytes);
    }

    /// Creates a sink on the Java heap.
    ///
    /// @param maxBytes largest size of the request, at most [#MAX_BYTES]; beyond it, writes throw
    ///     [LargeRequestException]
    public ByteSink(int maxBytes) {
        this(maxBytes, new Heap());
    }

    /// Changes the limit. It applies when the sink grows the next time.
    public void growUpTo(int maxBytes) {
        if (maxBytes < 1 || maxBytes > MAX_BYTES) {
            throw new IllegalArgumentException("a sink holds 1 to " + MAX_BYTES + " bytes: " + maxBytes);
        }
        this.maxBytes = maxBytes;
    }

    /// The bytes are at 0 to [#length]. The array is valid until the next write or [#release].
    public byte[] array() {
        return bytes;
    }

    public int length() {
        return length;
    }

    /// Removes the content and keeps the memory.
    public void clear() {
        length = 0;
    }

    /// Removes the content and returns the memory to its owner.
    public void release() {
        length = 0;
        if (bytes != NOTHING) {
            byte[] lent = bytes;
            bytes = NOTHING;
            memory.release(lent);
        }
    }

    public void put(int value) throws MalformedRequestException {
        ensure(1);
        bytes[length++] = (byte) value;
    }

    public void put(byte[] from, int offset, int count) throws MalformedRequestException {
        ensure(count);
        copy(from, offset, bytes, length, count);
        length += count;
    }

    /// Writes four bytes, such as tags and lengths, and then a [Slice] of `from`.
    public void putWithHead(int head, byte[] from, long content) throws MalformedRequestException {
        int count = Slice.length(content);
        ensure(Integer.BYTES + count);
        int at = length;
        byte[] to = bytes;
        length = at + Integer.BYTES + count;
        LittleEndian.putInt(to, at, head);
        copy(from, Slice.at(content), to, at + Integer.BYTES, count);
    }

    /// May overwrite the bytes after the copy. Most texts are short, and a loop or a call to arraycopy would branch on
    /// lengths that the processor cannot predict.
    private static void copy(byte[] from, int offset, byte[] to, int at, int count) {
        if (count <= SHORT_BYTES && offset <= from.length - SHORT_BYTES && at <= to.length - SHORT_BYTES) {
            LittleEndian.putLong(to, at, LittleEndian.getLong(from, offset));
            LittleEndian.putLong(to, at + 8, LittleEndian.getLong(from, offset + 8));
            LittleEndian.putLong(to, at + 16, LittleEndian.getLong(from, offset + 16));
            LittleEndian.putLong(to, at + 24, LittleEndian.getLong(from, offset + 24));
        } else {
            System.arraycopy(from, offset, to, at, count);
        }
    }

    /// @param tag at most 14 bits
    public void putTag(int tag) throws MalformedRequestException {
        ensure(2);
        if (tag < 0x80) {
            bytes[length++] = (byte) tag;
        } else {
            bytes[length++] = (byte) (tag | 0x80);
            bytes[length++] = (byte) (tag >>> 7);
        }
    }

    public void putVarint(long value) throws MalformedRequestException {
        ensure(10);
        long rest = value;
        while ((rest & ~0x7FL) != 0) {
            bytes[length++] = (byte) (rest | 0x80);
            rest >>>= 7;
        }
        bytes[length++] = (byte) rest;
    }

    /// Writes a whole field with a length.
    ///
    /// @param content a [Slice] of `from`
    public void putField(int tag, byte[] from, long content) throws MalformedRequestException {
        putTag(tag);
        putVarint(Slice.length(content));
        put(from, Slice.at(content), Slice.length(content));
    }

    public void putFixed32(int value) throws MalformedRequestException {
        ensure(4);
        LittleEndian.putInt(bytes, length, value);
        length += 4;
    }

    public void putFixed64(long value) throws MalformedRequestException {
        ensure(8);
        LittleEndian.putLong(bytes, length, value);
        length += 8;
    }

    /// Writes a whole field with a number, which has 8 bytes or is a varint, as the tag says.
    public void putNumber(int tag, long value) throws MalformedRequestException {
        putTag(tag);
        if ((tag & 7) == 0) {
            putVarint(value);
        } else {
            putFixed64(value);
        }
    }

    /// Reserves room for a message's length; [#closeMessage] fills it in.
    ///
    /// @return where the message begins
    public int openMessage() throws MalformedRequestException {
        ensure(LENGTH_BYTES);
        length += LENGTH_BYTES;
        return length;
    }

    /// Like [#openMessage()], after the tag of its field.
    public int openMessage(int tag) throws MalformedRequestException {
        putTag(tag);
        return openMessage();
    }

    public void closeMessage(int start) {
        int size = length - start;
        bytes[start - 4] = (byte) (size | 0x80);
        bytes[start - 3] = (byte) (size >>> 7 | 0x80);
        bytes[start - 2] = (byte) (size >>> 14 | 0x80);
        bytes[start - 1] = (byte) (size >>> 21);
    }

    /// Reserves one byte for a length. [#closeShort] moves the content if its length needs more.
    ///
    /// @return where the content begins
    public int openShort() throws MalformedRequestException {
        ensure(1);
        return ++length;
    }

    /// Like [#openShort()], after the tag of its field.
    public int openShort(int tag) throws MalformedRequestException {
        putTag(tag);
        return openShort();
    }

    public void closeShort(int start) throws MalformedRequestException {
        int size = length - start;
        if (size < 0x80) {
            bytes[start - 1] = (byte) size;
            return;
        }
        int extra = extraLengthBytes(size);
        ensure(extra);
        System.arraycopy(bytes, start, bytes, start + extra, size);
        length = start - 1;
        putVarint(size);
        length += size;
    }

    /// Like [#openShort(int)], for content that usually has 128 bytes to 16 KiB. [#closeMedium] moves other content.
    public int openMedium(int tag) throws MalformedRequestException {
        openShort(tag);
        return openShort();
    }

    public void closeMedium(int start) throws MalformedRequestException {
        int size = length - start;
        if (size >= 1 << 7 && size < 1 << 14) {
            bytes[start - 2] = (byte) (size | 0x80);
            bytes[start - 1] = (byte) (size >>> 7);
        } else {
            System.arraycopy(bytes, start, bytes, start - 1, size);
            length--;
            closeShort(start - 1);
        }
    }

    /// How many bytes [#closeShort] adds to content of this size.
    public static int extraLengthBytes(int size) {
        return (31 - Integer.numberOfLeadingZeros(size | 1)) / 7;
    }

    /// Sets the length after the caller has written to [#array] itself. `end` must leave room for the slack.
    public void written(int end) {
        length = end;
    }

    /// Removes what was written from `start` on.
    public void truncate(int start) {
        length = start;
    }

    private void ensure(int count) throws MalformedRequestException {
        if (count > bytes.length - SLACK_BYTES - length) {
            grow((long) length + count);
        }
    }

    private void grow(long needed) throws MalformedRequestException {
        if (needed > maxBytes) {
            throw new LargeRequestException("the request has more than " + maxBytes + " bytes as protobuf");
        }
        long doubled = Math.min(maxBytes, Math.max(FIRST_BYTES, 2L * (bytes.length - SLACK_BYTES)));
        int size = (int) Math.max(doubled, needed) + SLACK_BYTES;
        byte[] larger = memory.grow(bytes, length, size);
        if (larger == null) {
            throw new NoBufferMemoryException(size);
        }
        bytes = larger;
    }
}
