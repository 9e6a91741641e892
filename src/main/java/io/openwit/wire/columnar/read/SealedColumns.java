package io.openwit.wire.columnar.read;

import static java.nio.ByteOrder.LITTLE_ENDIAN;
import static java.util.Objects.requireNonNull;

import io.openwit.base.model.MalformedBatchException;
import io.openwit.base.model.Signal;
import io.openwit.wire.columnar.Schemas;
import io.openwit.wire.columnar.bytes.Bytes;
import io.openwit.wire.columnar.bytes.LittleEndian;
import io.openwit.wire.columnar.codec.CompressionCodecs;
import io.openwit.wire.columnar.codec.Lz4Frame;
import io.openwit.wire.columnar.codec.ZstdCodec;
import java.nio.ByteBuffer;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import org.apache.arrow.flatbuf.BodyCompression;
import org.apache.arrow.flatbuf.Buffer;
import org.apache.arrow.flatbuf.CompressionType;
import org.apache.arrow.flatbuf.Message;
import org.apache.arrow.flatbuf.RecordBatch;
import org.apache.arrow.vector.types.pojo.ArrowType;
import org.apache.arrow.vector.types.pojo.Field;

/// Reads single columns of sealed rows. It decompresses only the buffers that are asked for.
///
/// The sealed rows must have been checked, also by [#check], or come from a `Sealer`. Other rows can lead to exceptions
/// or wrong values, but never to reads outside of arrays.
public final class SealedColumns {
    private static final Map<Signal, Map<Field, Place>> PLACES = new EnumMap<>(Signal.class);

    /// For each signal: the place after its last field.
    private static final Map<Signal, Place> ENDS = new EnumMap<>(Signal.class);

    /// LZ4 needs a byte for each 255 bytes of a match. Source: LZ4 Block Format Description.
    private static final int MAX_LZ4_GROWTH = 255;

    static {
        for (Signal signal : Signal.values()) {
            Map<Field, Place> places = new IdentityHashMap<>();
            Place next = new Place(0, 0);
            for (Field field : Schemas.of(signal).getFields()) {
                next = place(field, next, places);
            }
            PLACES.put(signal, places);
            ENDS.put(signal, next);
        }
    }

    private static final int NO_CODEC = Integer.MIN_VALUE;

    private final Signal signal;
    private final Map<Field, Place> places;
    private final Part rows;
    private final Map<Long, Part> dictionaries = new HashMap<>();

    /// Where a field begins in a record batch. Its members follow it.
    private record Place(int node, int buffer) {}

    /// The buffers of a record batch or of a dictionary.
    ///
    /// @param body in little-endian order
    /// @param codec a [CompressionType], or [#NO_CODEC]
    private record Part(RecordBatch batch, ByteBuffer body, int codec) {}

    /// Finds the columns in sealed rows.
    ///
    /// @param sealed dictionaries and a record batch, from position to limit; borrowed
    public static SealedColumns of(Signal signal, ByteBuffer sealed) throws MalformedBatchException {
        return new SealedColumns(signal, SealedMessages.of(sealed));
    }

    private SealedColumns(Signal signal, SealedMessages messages) throws MalformedBatchException {
        this.signal = signal;
        places = requireNonNull(PLACES.get(signal));
        rows = part(messages.record());
        for (SealedMessages.Message message : messages) {
            if (message.kind() == SealedMessages.Kind.DICTIONARY) {
                dictionaries.put(message.dictionaryId(), part(message));
            }
        }
    }

    private static Part part(SealedMessages.Message message) throws MalformedBatchException {
        Message header = Message.getRootAsMessage(message.metadata().duplicate().order(LITTLE_ENDIAN));
        RecordBatch batch = IpcCheck.recordBatch(header);
        if (batch == null) {
            throw new MalformedBatchException("an IPC message has no record batch");
        }
        BodyCompression compression = batch.compression();
        ByteBuffer body = message.body().duplicate().order(LITTLE_ENDIAN);
        return new Part(batch, body, compression == null ? NO_CODEC : compression.codec());
    }

    private static Place place(Field field, Place here, Map<Field, Place> places) {
        places.put(field, here);
        Place next = new Place(here.node + 1, here.buffer + buffers(field));
        for (Field member : field.getChildren()) {
            next = place(member, next, places);
        }
        return next;
    }

    private static int buffers(Field field) {
        return switch (field.getType()) {
            case ArrowType.Struct _ -> 1;
            case ArrowType.Utf8 _ -> field.getDictionary() == null ? 3 : 2;
            default -> 2;
        };
    }

    /// Checks that the record batch has as many columns and buffers as the schema of the signal.
    ///
    /// @throws IllegalArgumentException the numbers differ
    void checkLayout() {
        Place end = new Place(rows.batch.nodesLength(), rows.batch.buffersLength());
        if (!end.equals(ENDS.get(signal))) {
            throw new IllegalArgumentException("its " + end.node + " columns are not those of " + signal.schema());
        }
    }

    /// Checks that no buffer lacks values that a column, a list or a text refers to. Arrow's reader would add zeros to
    /// it, but [#read] returns it as it is.
    ///
    /// @throws IllegalArgumentException a buffer is too short
    public void check() {
        for (Field field : Schemas.of(signal).getFields()) {
            check(field, rows());
        }
    }

    private void check(Field field, int count) {
        if (count == 0) {
            return;
        }
        require(field, values(field), count);
        int validity = place(field).buffer;
        int content = validity + 1;
        if (bytes(rows, validity) > 0) {
            require(field, bytes(rows, validity), count + 7 >>> 3);
        }
        if (!(field.getType() instanceof ArrowType.Struct) && bytes(rows, content) == 0 && areAllNull(field)) {
            return;
        }
        switch (field.getType()) {
            case ArrowType.Struct _ -> field.getChildren().forEach(member -> check(member, count));
            case ArrowType.Map _ -> check(field.getChildren().getFirst(), last(field, rows, content, count));
            case ArrowType.List _ -> check(field.getChildren().getFirst(), last(field, rows, content, count));
            case ArrowType.Utf8 _ when field.getDictionary() == null ->
                require(field, bytes(rows, content + 1), last(field, rows, content, count));
            case ArrowType.Utf8 _ -> {
                require(field, bytes(rows, content), (long) count * Integer.BYTES);
                Part dictionary = dictionaries.get(field.getDictionary().getId());
                if (dictionary != null && dictionary.batch.length() > 0) {
                    require(field, bytes(dictionary, 2), last(field, dictionary, 1, texts(field)));
                }
            }
            case ArrowType.Bool _ -> require(field, bytes(rows, content), count + 7 >>> 3);
            case ArrowType.FixedSizeBinary id ->
                require(field, bytes(rows, content), (long) count * id.getByteWidth());
            case ArrowType.Int number ->
                require(field, bytes(rows, content), (long) count * number.getBitWidth() / Byte.SIZE);
            default -> require(field, bytes(rows, content), (long) count * Long.BYTES);
        }
    }

    private boolean areAllNull(Field field) {
        Bytes validity = new Bytes(0);
        return readValidity(field, validity)
                && IntStream.range(0, validity.size).allMatch(i -> validity.array[i] == 0);
    }

    /// The last of `count + 1` offsets.
    private static int last(Field field, Part part, int buffer, int count) {
        require(field, bytes(part, buffer), (count + 1L) * Integer.BYTES);
        Bytes offsets = new Bytes(0);
        read(part, buffer, offsets);
        return LittleEndian.getInt(offsets.array, count * Integer.BYTES);
    }

    private static void require(Field field, long present, long needed) {
        if (present < needed) {
            throw new IllegalArgumentException(
                    "column " + field.getName() + " has a buffer of " + present + ", expected at least " + needed);
        }
    }

    public int rows() {
        return Math.toIntExact(rows.batch.length());
    }

    /// Number of values of a field of the signal's schema, nulls included.
    public int values(Field field) {
        return Math.toIntExact(rows.batch.nodes(place(field).node).length());
    }

    boolean hasNulls(Field field) {
        return rows.batch.nodes(place(field).node).nullCount() > 0;
    }

    private Place place(Field field) {
        return requireNonNull(places.get(field), "a field of another schema");
    }

    /// Reads a bit for each value, which is 0 for a null.
    ///
    /// @param into is overwritten
    /// @return whether there are such bits; if not, no value is null
    public boolean readValidity(Field field, Bytes into) {
        read(field, 0, into);
        if (into.size == 0 && hasNulls(field)) {
            // Other programs may leave the bits out if all values are null.
            into.putZeros(values(field) + 7 >>> 3);
        }
        return into.size > 0;
    }

    /// Size of one of the field's buffers after decompression.
    long bytes(Field field, int buffer) {
        return bytes(rows, place(field).buffer + buffer);
    }

    /// Reads one of the field's buffers: 1 has the values or offsets, and 2 the texts.
    ///
    /// @param into is overwritten
    public void read(Field field, int buffer, Bytes into) {
        read(rows, place(field).buffer + buffer, into);
    }

    /// Number of texts in the dictionary of a field.
    public int texts(Field field) {
        return Math.toIntExact(dictionary(field).batch.length());
    }

    /// Size of one of the buffers of a field's dictionary after decompression; 0 if the rows have no such dictionary.
    public long dictionaryBytes(Field field, int buffer) {
        Part dictionary = dictionaries.get(requireNonNull(field.getDictionary()).getId());
        return dictionary == null ? 0 : bytes(dictionary, buffer);
    }

    /// Reads one of the buffers of a field's dictionary: 1 has the offsets and 2 the texts.
    ///
    /// @param into is overwritten
    public void readDictionary(Field field, int buffer, Bytes into) {
        read(dictionary(field), buffer, into);
    }

    private Part dictionary(Field field) {
        Part dictionary = dictionaries.get(requireNonNull(field.getDictionary()).getId());
        if (dictionary == null) {
            throw new IllegalArgumentException("column " + field.getName() + " has no dictionary");
        }
        return dictionary;
    }

    private static void read(Part part, int number, Bytes into) {
        into.truncate(0);
        Buffer buffer = part.batch.buffers(number);
        int length = Math.toIntExact(buffer.length());
        if (length == 0) {
            return;
        }
        int at = Math.toIntExact(buffer.offset());
        int prefix = part.codec == NO_CODEC ? 0 : Long.BYTES;
        Objects.checkFromIndexSize(at, length, part.body.limit());
        Objects.checkIndex(prefix, length + 1);
        if (!isCompressed(part, buffer)) {
            into.room(length - prefix);
            part.body.get(at + prefix, into.array, 0, length - prefix);
            return;
        }
        int opened = CompressionCodecs.bytes(openedBytes(part, buffer));
        if (part.codec != CompressionType.ZSTD && opened / MAX_LZ4_GROWTH > length) {
            throw new IllegalArgumentException("an lz4 frame of " + length + " bytes cannot hold " + opened);
        }
        into.room(opened);
        ByteBuffer frame = part.body.slice(at + prefix, length - prefix);
        ByteBuffer content = ByteBuffer.wrap(into.array, 0, into.size);
        if (part.codec == CompressionType.ZSTD) {
            ZstdCodec.decompress(inArray(frame), content);
        } else {
            Lz4Frame.decompress(frame, content);
        }
    }

    /// Size of a buffer after decompression.
    private static long bytes(Part part, int number) {
        Buffer buffer = part.batch.buffers(number);
        if (buffer.length() == 0 || part.codec == NO_CODEC) {
            return buffer.length();
        }
        return isCompressed(part, buffer) ? openedBytes(part, buffer) : buffer.length() - Long.BYTES;
    }

    /// Whether a buffer with content is compressed. A compressed batch can also have others.
    private static boolean isCompressed(Part part, Buffer buffer) {
        return part.codec != NO_CODEC && openedBytes(part, buffer) != -1;
    }

    private static long openedBytes(Part part, Buffer buffer) {
        return part.body.getLong(Math.toIntExact(buffer.offset()));
    }

    private static ByteBuffer inArray(ByteBuffer bytes) {
        return bytes.hasArray() ? bytes : ByteBuffer.allocate(bytes.remaining()).put(bytes).flip();
    }
}
