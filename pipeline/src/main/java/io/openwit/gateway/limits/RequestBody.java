package io.openwit.gateway.limits;

import io.openwit.model.Clocks;
import io.openwit.model.Outcome;
import io.openwit.model.Outcome.Rejected.Cause;
import io.openwit.model.TenantId;
import io.openwit.telemetry.Metrics;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/// The bytes of one request after decompression. It grows as bytes arrive, and takes permits for them first.
///
/// Only one thread uses it at a time: first the source's thread, and after `Gateway.submit` the gateway's. While it
/// grows, the old array exists for the time of one copy without permits.
public final class RequestBody implements AutoCloseable {
    /// Unused bytes after the request. The protobuf reader may read them.
    public static final int SLACK_BYTES = 8;

    /// Most bytes that are reserved because of an announced length.
    public static final int MAX_EXPECTED_BYTES = 1 << 20;

    /// Most bytes of one read, unless the stream has announced more. Limits the time in a native decompressor.
    private static final int READ_BYTES = 1 << 18;

    /// Bytes at each end that are in the [#checksum]. They contain times of rows, so they differ among requests.
    private static final int CHECKED_BYTES = 16 << 10;

    private static final byte[] NONE = new byte[SLACK_BYTES];

    private final MemoryPermits permits;
    private final BufferPool pool;
    private final Metrics metrics;
    private final Clocks clocks;
    private final long beganNanos;
    private final TenantId tenant;
    private final String source;
    private final int maxBytes;
    private byte[] array = NONE;
    private int length;
    private long takenBytes;

    /// 0 until [#checksum] is called for the present bytes.
    private long checksum;

    /// Permits beyond those of the array; see [#cover] and [#replace].
    private long extraBytes;

    /// The permits for the rows of a body that keeps its array; see [#keep].
    private long keptBytes;

    /// A [#copy] has no permit for a request.
    private boolean isCopy;

    private boolean isSubmitted;
    private long submittedNanos;
    private boolean closed;

    /// The caller has taken the permit for the request.
    public RequestBody(
            MemoryPermits permits, BufferPool pool, Metrics metrics, Clocks clocks, TenantId tenant, String source) {
        this.clocks = clocks;
        beganNanos = clocks.monotonicNanos();
        this.permits = permits;
        this.pool = pool;
        this.metrics = metrics;
        this.tenant = tenant;
        this.source = source;
        maxBytes = pool.maxCapacity;
    }

    /// Reserves room for an announced length, so that less is copied later. It reserves at most [#MAX_EXPECTED_BYTES],
    /// because the client may send less than it announced.
    ///
    /// @throws BodyRejectedException as in [#write(byte\[\], int, int)]
    public void expect(long bytes) throws BodyRejectedException {
        rejectBeyondLimit(bytes);
        ensure(Math.min(bytes, MAX_EXPECTED_BYTES));
    }

    /// Appends the remaining bytes of a buffer.
    ///
    /// @throws BodyRejectedException as in [#write(byte\[\], int, int)]
    public void write(ByteBuffer bytes) throws BodyRejectedException {
        int count = bytes.remaining();
        ensure((long) length + count);
        bytes.get(array, length, count);
        length += count;
    }

    /// Appends bytes.
    ///
    /// @throws BodyRejectedException TOO_LARGE if the request exceeds the limit, *Throttled* if there is no room. The
    ///     body is unchanged, and the caller closes it
    public void write(byte[] bytes, int offset, int count) throws BodyRejectedException {
        ensure((long) length + count);
        System.arraycopy(bytes, offset, array, length, count);
        length += count;
    }

    /// A new body with the bytes from `from` to before `to`. The caller closes it.
    ///
    /// @throws BodyRejectedException *Throttled* if there is no room
    public RequestBody copy(int from, int to) throws BodyRejectedException {
        RequestBody copy = new RequestBody(permits, pool, metrics, clocks, tenant, source);
        copy.isCopy = true;
        copy.write(array, from, to - from);
        return copy;
    }

    /// Removes bytes from the beginning.
    public void removeFirst(int count) {
        length -= count;
        System.arraycopy(array, count, array, 0, length);
        checksum = 0;
    }

    /// Writes bytes into an array.
    @FunctionalInterface
    public interface Filler {
        /// @param at the position of the first byte
        void fill(byte[] array, int at) throws IOException;
    }

    /// Appends `count` bytes that `filler` writes in place.
    ///
    /// @throws BodyRejectedException as in [#write(byte\[\], int, int)]
    /// @throws IOException thrown by the filler; the body is unchanged
    public void fill(int count, Filler filler) throws IOException, BodyRejectedException {
        ensure((long) length + count);
        filler.fill(array, length);
        length += count;
    }

    /// Appends the rest of a stream, which writes in place. The first read has room for all bytes that the stream calls
    /// available, so that it can decompress them in one step.
    ///
    /// @return false if the body would exceed `limit` bytes; the caller closes it
    /// @throws BodyRejectedException *Throttled* if there is no room, or TOO_LARGE if `limit` exceeds that of a request
    public boolean readAll(InputStream in, int limit) throws IOException, BodyRejectedException {
        int announced = in.available();
        if (announced <= limit - length) {
            ensure((long) length + announced);
        }
        while (true) {
            int room = Math.min(array.length - SLACK_BYTES, limit) - length;
            if (room > 0) {
                int count = in.read(array, length, Math.min(room, Math.max(announced, READ_BYTES)));
                if (count < 0) {
                    return true;
                }
                length += count;
            } else {
                // A full array grows only if the stream goes on.
                int next = in.read();
                if (next < 0 || length >= limit) {
                    return next < 0;
                }
                ensure(length + 1L);
                array[length++] = (byte) next;
            }
        }
    }

    /// Writes a body again from its former bytes.
    @FunctionalInterface
    public interface Rewriter {
        /// Appends to the body, which is empty.
        ///
        /// @param former has the bytes from 0 to `length`; borrowed until this returns
        void rewrite(byte[] former, int length) throws IOException, BodyRejectedException;
    }

    /// Empties the body and lets `rewriter` write it again. The former bytes keep their permits meanwhile.
    public void replace(Rewriter rewriter) throws IOException, BodyRejectedException {
        byte[] former = array;
        int formerLength = length;
        long formerPermits = takenBytes;
        array = NONE;
        length = 0;
        takenBytes = 0;
        checksum = 0;
        extraBytes += formerPermits;
        try {
            rewriter.rewrite(former, formerLength);
        } finally {
            if (former != NONE) {
                pool.release(former);
            }
            extraBytes -= formerPermits;
            permits.releaseBytes(tenant, formerPermits);
        }
    }

    /// The largest body that fits into the buffer for requests beside a second body of the maximum size, as [#replace]
    /// needs it.
    public long maxReplaceableBytes() {
        long spare = permits.maxBytes() - maxBytes;
        return spare < BufferPool.FIRST_CAPACITY ? 0 : Long.highestOneBit(spare);
    }

    /// The limit of a request.
    public int maxBytes() {
        return maxBytes;
    }

    public int length() {
        return length;
    }

    /// The bytes are at 0 to [#length], followed by at least [#SLACK_BYTES]. The next write may replace the array.
    public byte[] array() {
        return array;
    }

    /// A number that is the same for equal bodies, and seldom for others. It is made from the length and both ends.
    public long checksum() {
        if (checksum == 0) {
            int head = Math.min(length, CHECKED_BYTES);
            int tail = Math.min(length - head, CHECKED_BYTES);
            CRC32C crc = new CRC32C();
            crc.update(array, 0, head);
            crc.update(array, length - tail, tail);
            checksum = crc.getValue() << 32 | length;
        }
        return checksum;
    }

    /// Returns the array and all permits. Further calls do nothing.
    @Override
    public void close() {
        if (closed) {
            return;
        }
        closed = true;
        permits.releaseBytes(tenant, keptBytes);
        keptBytes = 0;
        releaseArray();
        permits.releaseBytes(tenant, takenBytes + extraBytes);
        takenBytes = 0;
        if (isSubmitted) {
            long now = clocks.monotonicNanos();
            metrics.requestSeconds.labelValues(source).observe((now - beganNanos) / 1e9);
            metrics.evidence.answerSeconds.labelValues(source).inc((now - submittedNanos) / 1e9);
        }
        if (!isCopy) {
            permits.releaseRequest(tenant);
        }
    }

    /// Says that the gateway has taken the request. Each source closes the body as it answers, so [#close] then records
    /// the latency of the request.
    ///
    /// @return false if the request was submitted before
    public boolean submitted() {
        boolean isFirst = !isSubmitted;
        isSubmitted = true;
        submittedNanos = isFirst ? clocks.monotonicNanos() : submittedNanos;
        return isFirst;
    }

    /// Keeps the bytes until [#close], so that a throttled request can be submitted again. Its rows then take permits
    /// of their own.
    ///
    /// @return false if there is no room for that
    public boolean keep() {
        boolean hasRoom = permits.hasRoomToWait(length) && permits.takeBytes(tenant, length, takenBytes + extraBytes);
        keptBytes = hasRoom ? length : 0;
        return keptBytes > 0;
    }

    /// Returns the array after the request has been read. The permits for [#length] bytes stay until [#close], because
    /// they cover the rows in the columns.
    ///
    /// @return false if the body has no array, or [keeps][#keep] it
    public boolean releaseArray() {
        if (array == NONE || keptBytes > 0) {
            return false;
        }
        pool.release(array);
        array = NONE;
        permits.releaseBytes(tenant, takenBytes - length);
        takenBytes = length;
        return true;
    }

    /// All permits that the body has.
    long heldBytes() {
        return takenBytes + extraBytes + keptBytes;
    }

    /// Takes permits until [#close] for data that is made from the request, as far as it is larger than the request.
    ///
    /// @throws BodyRejectedException *Throttled* if there is no room, or TOO_LARGE if there can never be any
    public void cover(long bytes) throws BodyRejectedException {
        long more = bytes - length - extraBytes;
        if (more <= 0) {
            return;
        }
        if (heldBytes() + more > permits.maxBytes()) {
            throw refused("too_large", new Outcome.Rejected(Cause.TOO_LARGE,
                    "the request and its rejected rows or its answer exceed processing.buffer.max_size_bytes"));
        }
        if (!permits.takeBytes(tenant, more, takenBytes + extraBytes)) {
            throw refused("overload", permits.throttled("the buffer for requests is full"));
        }
        extraBytes += more;
    }

    private void rejectBeyondLimit(long bytes) throws BodyRejectedException {
        if (bytes > maxBytes) {
            throw refused(
                    "too_large",
                    new Outcome.Rejected(
                            Cause.TOO_LARGE,
                            "the request is larger than " + maxBytes + " bytes after decompression"));
        }
    }

    private void ensure(long bytes) throws BodyRejectedException {
        rejectBeyondLimit(bytes);
        checksum = 0;
        if (bytes + SLACK_BYTES <= array.length) {
            return;
        }
        if (closed) {
            throw new IllegalStateException("the body is closed");
        }
        int capacity = pool.capacityFor((int) bytes);
        if (!permits.takeBytes(tenant, capacity - takenBytes, takenBytes + extraBytes)) {
            throw refused("overload", permits.throttled("the buffer for requests is full"));
        }
        takenBytes = capacity;
        byte[] larger = pool.take(capacity);
        System.arraycopy(array, 0, larger, 0, length);
        if (array != NONE) {
            pool.release(array);
        }
        array = larger;
    }

    private BodyRejectedException refused(String reason, Outcome outcome) {
        metrics.requestRefused(source, tenant, reason);
        return new BodyRejectedException(outcome);
    }
}
