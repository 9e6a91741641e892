package io.openwit.model;

import static java.nio.ByteOrder.LITTLE_ENDIAN;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/// Describes a batch, so that it can be handled without opening its rows. Immutable; a view of its encoded bytes.
///
/// The bulk gRPC service and the frames of the WAL contain the same bytes. Little-endian:
///
/// ```
///    0  version      u8   1
///    1  signal       u8   Signal.code()
///    2  schema       u8   version of the signal's schema, 1
///    3  fingerprint  u8   version of the fingerprint's definition, 1
///    4  length       u32  of this header, a multiple of 8
///    8  rows         u32
///   12  parts        u32
///   16  sourceBytes  u64  size of the requests from which the rows came, after decompression
///   24  minTime      i64  ns since 1970 of the earliest row with a time; Long.MAX_VALUE if there is none
///   32  maxTime      i64  the same of the latest row; Long.MIN_VALUE if there is none
///   40  sources      u32
///   44  tenantBytes  u32
///   48  tenant       ASCII, padded with zeros to a multiple of 8
///    ·  fingerprints rows × { high u64, low u64 }
///    ·  matchesAlone bit per row, lowest bit first, in u64 words
///    ·  parts        parts × { high u64, low u64, rows u32, flags u32 (1: partMatches, 2: isAllOrNothing) }
///    ·  sources      each { partition u32, topicBytes u32, first i64, last i64,
///                           topic UTF-8 padded to a multiple of 8 }
/// ```
///
/// If the first source has no topic, it is the origin of the batch: `partition`, `first` and `last` are the
/// incarnation, the epoch and the sequence number of its name.
///
/// Design note: ingest nodes that do not know origins take this entry for a range of records, and keep it.
///
/// The rows of the parts follow one another: the first part has the first rows. The parts have `rows` rows in total.
public final class BatchHeader {
    public static final int VERSION = 1;
    public static final int FINGERPRINT_VERSION = 1;
    public static final int SCHEMA_VERSION = 1;

    /// Most rows in one batch.
    public static final int MAX_ROWS = 1 << 24;

    private static final int FIXED_BYTES = 48;
    private static final int PART_BYTES = 24;
    private static final int SOURCE_FIXED_BYTES = 24;
    private static final int PART_MATCHES = 1;
    private static final int ALL_OR_NOTHING = 2;
    private static final int NONE = -1;

    private final ByteBuffer bytes;
    private final Signal signal;
    private final TenantId tenant;
    private final int rows;
    private final int parts;
    private final int fingerprintsAt;
    private final int matchesAloneAt;
    private final int partsAt;

    /// Where the origin begins; [#NONE] if there is none.
    private final int originAt;

    private final List<SourceRange> sources;

    /// The records of a Kafka partition from which rows of the batch came.
    ///
    /// @param first offset of the first record, inclusive
    /// @param last offset of the last record, inclusive
    public record SourceRange(String topic, int partition, long first, long last) {
        /// The entry that stores the name of a batch in its header. It must be the first of the sources.
        ///
        /// @param name the node in it is [GatewayBatchName#GATEWAY]
        public static SourceRange ofOrigin(BatchId name) {
            return new SourceRange("", name.incarnation(), name.epoch(), name.sequence());
        }

        private boolean overlaps(SourceRange other) {
            return partition == other.partition && first <= other.last && other.first <= last
                    && topic.equals(other.topic);
        }
    }

    /// Reads a header from the start of `buffer` (position to limit). Its bytes are shared, not copied.
    ///
    /// @throws UnknownBatchVersionException this program does not know the version of the header or of the rows' schema
    /// @throws MalformedBatchException the bytes are not a header, or contradict each other
    public static BatchHeader decode(ByteBuffer buffer) throws MalformedBatchException {
        ByteBuffer in = buffer.slice().order(LITTLE_ENDIAN);
        if (in.remaining() < FIXED_BYTES) {
            throw new MalformedBatchException("batch header is truncated: it has " + in.remaining() + " bytes");
        }
        if (in.get(0) != VERSION) {
            throw new UnknownBatchVersionException(
                    "batch header has version " + in.get(0) + ", but only version " + VERSION + " is supported");
        }
        long length = Integer.toUnsignedLong(in.getInt(4));
        if (length < FIXED_BYTES || length > in.remaining() || length % 8 != 0) {
            throw new MalformedBatchException(
                    "batch header has a length of " + length + " bytes, but " + in.remaining() + " bytes are present");
        }
        in.limit((int) length);
        return new BatchHeader(in);
    }

    private BatchHeader(ByteBuffer in) throws MalformedBatchException {
        bytes = in;
        long rowCount = Integer.toUnsignedLong(in.getInt(8));
        long partCount = Integer.toUnsignedLong(in.getInt(12));
        long sourceCount = Integer.toUnsignedLong(in.getInt(40));
        long tenantBytes = Integer.toUnsignedLong(in.getInt(44));
        if (rowCount > MAX_ROWS || partCount > rowCount || tenantBytes > 64 || sourceCount > in.limit()) {
            throw new MalformedBatchException("batch header has an invalid count: rows=" + rowCount + " parts="
                    + partCount + " sources=" + sourceCount + " tenantBytes=" + tenantBytes);
        }
        rows = (int) rowCount;
        parts = (int) partCount;
        long at = FIXED_BYTES + padded(tenantBytes);
        fingerprintsAt = (int) at;
        at += rowCount * 16;
        matchesAloneAt = (int) Math.min(at, in.limit());
        at += matchesAloneBytes(rowCount);
        partsAt = (int) Math.min(at, in.limit());
        at += partCount * PART_BYTES;
        if (at > in.limit()) {
            throw new MalformedBatchException("batch header of " + in.limit() + " bytes is too short for " + rowCount
                    + " rows in " + partCount + " parts");
        }
        try {
            signal = Signal.ofCode(in.get(1));
            if (in.get(2) != SCHEMA_VERSION) {
                throw new UnknownBatchVersionException("the " + signal.label() + " of the batch have schema version "
                        + in.get(2) + ", but only version " + SCHEMA_VERSION + " is supported");
            }
            byte[] name = new byte[(int) tenantBytes];
            in.get(FIXED_BYTES, name);
            tenant = new TenantId(new String(name, US_ASCII));
        } catch (IllegalArgumentException e) {
            throw new MalformedBatchException("batch header: " + e.getMessage());
        }
        long rowsOfParts = 0;
        for (int part = 0; part < parts; part++) {
            rowsOfParts += Integer.toUnsignedLong(in.getInt(partsAt + part * PART_BYTES + 16));
        }
        if (rowsOfParts != rows) {
            throw new MalformedBatchException(
                    "batch header: the parts have " + rowsOfParts + " rows, but the batch has " + rows);
        }
        boolean hasOrigin = sourceCount > 0 && at + SOURCE_FIXED_BYTES <= in.limit() && in.getInt((int) at + 4) == 0;
        originAt = hasOrigin ? (int) at : NONE;
        if (hasOrigin && (in.getLong(originAt + 8) < 1 || in.getLong(originAt + 16) < 0)) {
            throw new MalformedBatchException("batch header has an invalid origin");
        }
        sources = hasOrigin
                ? decodeSources(in, originAt + SOURCE_FIXED_BYTES, (int) sourceCount - 1)
                : decodeSources(in, (int) at, (int) sourceCount);
    }

    private static List<SourceRange> decodeSources(ByteBuffer in, int from, int count) throws MalformedBatchException {
        if (count == 0 && from == in.limit()) {
            return List.of();
        }
        List<SourceRange> ranges = new ArrayList<>();
        long at = from;
        for (int i = 0; i < count; i++) {
            if (at + SOURCE_FIXED_BYTES > in.limit()) {
                throw new MalformedBatchException("batch header is truncated in its sources");
            }
            int fixed = (int) at;
            long topicBytes = Integer.toUnsignedLong(in.getInt(fixed + 4));
            at += SOURCE_FIXED_BYTES + padded(topicBytes);
            if (at > in.limit()) {
                throw new MalformedBatchException("batch header is truncated in the name of a topic");
            }
            byte[] topic = new byte[(int) topicBytes];
            in.get(fixed + SOURCE_FIXED_BYTES, topic);
            ranges.add(new SourceRange(
                    new String(topic, UTF_8), in.getInt(fixed), in.getLong(fixed + 8), in.getLong(fixed + 16)));
        }
        if (at != in.limit()) {
            throw new MalformedBatchException("batch header is " + (in.limit() - at) + " bytes too long");
        }
        return List.copyOf(ranges);
    }

    public Signal signal() {
        return signal;
    }

    public TenantId tenant() {
        return tenant;
    }

    public int schemaVersion() {
        return bytes.get(2);
    }

    public int rows() {
        return rows;
    }

    /// Size of the requests from which the rows came, after decompression.
    public long sourceBytes() {
        return bytes.getLong(16);
    }

    /// Nanoseconds since 1970; `Long.MAX_VALUE` if no row has a time.
    public long minTime() {
        return bytes.getLong(24);
    }

    /// Nanoseconds since 1970; `Long.MIN_VALUE` if no row has a time.
    public long maxTime() {
        return bytes.getLong(32);
    }

    public long fingerprintHigh(int row) {
        return bytes.getLong(fingerprintsAt + row * 16);
    }

    public long fingerprintLow(int row) {
        return bytes.getLong(fingerprintsAt + row * 16 + 8);
    }

    /// Whether this row is a duplicate if the dedup window has an equal row. Other rows are duplicates only together
    /// with their whole part.
    public boolean matchesAlone(int row) {
        return (bytes.getLong(matchesAloneAt + (row >>> 6) * 8) >>> row & 1) != 0;
    }

    /// Whether the row belongs in the dedup window of rows. A log from Kafka can repeat only at its own offset, where
    /// the ingest node finds it without that window.
    public boolean entersRowWindow(int row) {
        return matchesAlone(row) && (signal != Signal.LOGS || sources.isEmpty());
    }

    public int parts() {
        return parts;
    }

    public int partRows(int part) {
        return bytes.getInt(partsAt + part * PART_BYTES + 16);
    }

    public long partHigh(int part) {
        return bytes.getLong(partsAt + part * PART_BYTES);
    }

    public long partLow(int part) {
        return bytes.getLong(partsAt + part * PART_BYTES + 8);
    }

    /// Whether this part is a duplicate if the dedup window has an equal part.
    public boolean partMatches(int part) {
        return (bytes.getInt(partsAt + part * PART_BYTES + 20) & PART_MATCHES) != 0;
    }

    /// For each row from Kafka that has no time of its own: the time of its record, in nanoseconds since 1970. Only
    /// that tells it from an equal row of a recreated topic. 0 for other rows, and if the header has no such times.
    ///
    /// Design note: the time is stored in `high` of parts without [#partMatches]. These parts have no other use for
    /// that field, so the header has the same [#VERSION] with and without the times.
    public long[] recordTimes() {
        long[] times = new long[rows];
        for (int part = 0, row = 0; part < parts; row += partRows(part++)) {
            Arrays.fill(times, row, row + partRows(part), partMatches(part) ? 0 : partHigh(part));
        }
        return times;
    }

    public List<SourceRange> sources() {
        return sources;
    }

    /// Whether the ingest node must store all rows or none, and must refuse offsets that another gateway has claimed.
    public boolean isAllOrNothing() {
        return parts > 0 && (bytes.getInt(partsAt + 20) & ALL_OR_NOTHING) != 0;
    }

    /// Whether a [DuplicateLookup] with this header also claims its Kafka offsets. It is the bit of [#isAllOrNothing].
    public boolean isClaim() {
        return isAllOrNothing();
    }

    /// A [#copy] that [#isClaim].
    public BatchHeader asClaim() {
        return allOrNothing(RowMask.NONE);
    }

    /// A [#copy] that [#isAllOrNothing].
    ///
    /// @param kept rows that do not [match alone][#matchesAlone] in the copy, so that a node stores them again
    public BatchHeader allOrNothing(RowMask kept) {
        BatchHeader copy = copy();
        copy.bytes.putInt(partsAt + 20, bytes.getInt(partsAt + 20) | ALL_OR_NOTHING);
        for (int row = 0; row < rows; row++) {
            int word = matchesAloneAt + (row >>> 6) * 8;
            if (kept.contains(row)) {
                copy.bytes.putLong(word, copy.bytes.getLong(word) & ~(1L << row));
            }
        }
        return copy;
    }

    /// Whether both batches may have rows of the same Kafka record.
    public boolean sharesOffsetsWith(BatchHeader other) {
        return signal == other.signal && tenant.equals(other.tenant)
                && sources.stream().anyMatch(its -> other.sources.stream().anyMatch(its::overlaps));
    }

    /// The name that the gateway gave to the batch. Empty if the gateway is of an earlier release.
    public Optional<BatchId> origin() {
        if (originAt == NONE) {
            return Optional.empty();
        }
        int incarnation = bytes.getInt(originAt);
        return Optional.of(new BatchId(
                GatewayBatchName.GATEWAY, incarnation, bytes.getLong(originAt + 8), bytes.getLong(originAt + 16)));
    }

    public int encodedBytes() {
        return bytes.limit();
    }

    /// A read-only view of the encoded bytes, from position 0 to the limit.
    public ByteBuffer encoded() {
        return bytes.asReadOnlyBuffer().order(LITTLE_ENDIAN).rewind();
    }

    /// An equal header that does not share its bytes with this one.
    public BatchHeader copy() {
        try {
            return decode(ByteBuffer.allocate(encodedBytes()).put(encoded()).flip());
        } catch (MalformedBatchException e) {
            throw new IllegalStateException("the bytes of a header have changed", e);
        }
    }

    /// Writes the encoded bytes to `out` at its position.
    public void writeTo(ByteBuffer out) {
        int at = out.position();
        out.put(at, bytes, 0, bytes.limit()).position(at + bytes.limit());
    }

    private static long padded(long length) {
        return (length + 7) & ~7L;
    }

    private static long matchesAloneBytes(long rows) {
        return (rows + 63) / 64 * 8;
    }

    /// Size of the encoded header of a batch.
    ///
    /// @throws IllegalArgumentException there are more rows than a batch may have
    public static int encodedBytes(TenantId tenant, int rows, int parts, List<SourceRange> sources) {
        if (rows > MAX_ROWS) {
            throw new IllegalArgumentException("more than " + MAX_ROWS + " rows in a batch: " + rows);
        }
        long length = FIXED_BYTES
                + padded(tenant.value().length())
                + rows * 16L
                + matchesAloneBytes(rows)
                + parts * (long) PART_BYTES;
        for (SourceRange source : sources) {
            length += SOURCE_FIXED_BYTES + padded(source.topic().getBytes(UTF_8).length);
        }
        return Math.toIntExact(length);
    }

    /// Writes a header. The columns of a batch fill it when they are sealed. Not thread-safe.
    public static final class Writer {
        private final ByteBuffer out;
        private final int matchesAloneAt;
        private final int partsAt;
        private final List<SourceRange> sources;
        private int row;
        private int part;

        /// @param rows number of [#row] calls that follow
        /// @param parts number of [#part] calls that follow
        public Writer(Signal signal, TenantId tenant, int rows, int parts, List<SourceRange> sources) {
            this(
                    signal,
                    tenant,
                    rows,
                    parts,
                    sources,
                    ByteBuffer.allocate(BatchHeader.encodedBytes(tenant, rows, parts, sources)));
        }

        /// @param room a buffer of [BatchHeader#encodedBytes] zeros; the header takes it over
        public Writer(Signal signal, TenantId tenant, int rows, int parts, List<SourceRange> sources, ByteBuffer room) {
            this.sources = sources;
            out = room.order(LITTLE_ENDIAN);
            byte[] name = tenant.value().getBytes(US_ASCII);
            int fingerprintsAt = (int) (FIXED_BYTES + padded(name.length));
            matchesAloneAt = fingerprintsAt + rows * 16;
            partsAt = (int) (matchesAloneAt + matchesAloneBytes(rows));
            out.put((byte) VERSION)
                    .put((byte) signal.code())
                    .put((byte) SCHEMA_VERSION)
                    .put((byte) FINGERPRINT_VERSION);
            out.putInt(out.limit()).putInt(rows).putInt(parts);
            out.putInt(40, sources.size()).putInt(44, name.length);
            out.put(FIXED_BYTES, name);
            out.position(fingerprintsAt);
            times(Long.MAX_VALUE, Long.MIN_VALUE);
        }

        public Writer sourceBytes(long sourceBytes) {
            out.putLong(16, sourceBytes);
            return this;
        }

        /// Sets the times of the earliest and the latest row, in nanoseconds since 1970.
        public Writer times(long min, long max) {
            out.putLong(24, min).putLong(32, max);
            return this;
        }

        public Writer row(long high, long low, boolean matchesAlone) {
            out.putLong(high).putLong(low);
            if (matchesAlone) {
                int word = matchesAloneAt + (row >>> 6) * 8;
                out.putLong(word, out.getLong(word) | 1L << row);
            }
            row++;
            return this;
        }

        public Writer part(long high, long low, int rows, boolean matches) {
            int at = partsAt + part * PART_BYTES;
            out.putLong(at, high)
                    .putLong(at + 8, low)
                    .putInt(at + 16, rows)
                    .putInt(at + 20, matches ? PART_MATCHES : 0);
            part++;
            return this;
        }

        /// @throws IllegalStateException the number of rows or parts is wrong
        public BatchHeader finish() {
            out.position(partsAt + part * PART_BYTES);
            for (SourceRange source : sources) {
                byte[] topic = source.topic().getBytes(UTF_8);
                out.putInt(source.partition()).putInt(topic.length);
                out.putLong(source.first()).putLong(source.last()).put(topic);
                out.position((int) padded(out.position()));
            }
            try {
                return decode(out.rewind());
            } catch (MalformedBatchException e) {
                throw new IllegalStateException("the header that was written cannot be read", e);
            }
        }
    }
}
