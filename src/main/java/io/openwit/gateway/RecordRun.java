package io.openwit.gateway;

import io.openwit.base.model.Outcome;
import io.openwit.gateway.limits.RequestBody;
import io.openwit.wire.encoding.JoinedRecords;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Kafka records of one partition, tenant and signal that travel as one request. Their values stand one behind the
/// other in one body, and each record gets its own outcome.
///
/// The source owns the run, except from [Gateway#submit(ExportRequest, RecordRun)] to its answer. A run may be
/// submitted again, which leaves out the records that the source has removed.
public final class RecordRun {
    /// Most bytes of a run with several records.
    public static final int MAX_BYTES = 256 << 10;

    /// A larger record has a run to itself, which spares the gateway a copy.
    private static final int MAX_JOINED_BYTES = 64 << 10;

    private final KafkaAssignment assignment;
    private final RequestBody body;
    private final int maxRecords;
    private final long maxBytes;
    private final BitSet removed = new BitSet();
    private long[] offsets = new long[16];
    private long[] millis = new long[16];
    private int[] ends = new int[16];
    private @Nullable Outcome[] outcomes = {};
    private int size;

    RecordRun(KafkaAssignment assignment, RequestBody body, int maxRecords, long maxBytes) {
        this.assignment = assignment;
        this.body = body;
        this.maxRecords = Math.min(maxRecords, JoinedRecords.MAX);
        this.maxBytes = Math.min(maxBytes, Math.min(MAX_BYTES, body.maxBytes() / 4));
    }

    KafkaAssignment assignment() {
        return assignment;
    }

    /// The source closes the body when it has finished with the run.
    public RequestBody body() {
        return body;
    }

    /// Whether a further record with a value of this size may join the first one.
    public boolean hasRoomFor(int bytes) {
        return size < maxRecords && Math.max(bytes, ends[0]) <= MAX_JOINED_BYTES && body.length() + bytes <= maxBytes;
    }

    /// Adds the record whose value has just been written to the body.
    ///
    /// @param offset higher than that of the record before, and less than 2^31 above the first
    /// @param timeMillis since 1970; 0 or less if the record has no time
    public void add(long offset, long timeMillis) {
        if (size == ends.length) {
            offsets = Arrays.copyOf(offsets, 4 * size);
            millis = Arrays.copyOf(millis, 4 * size);
            ends = Arrays.copyOf(ends, 4 * size);
        }
        offsets[size] = offset;
        millis[size] = Math.max(timeMillis, 0);
        ends[size++] = body.length();
    }

    /// The number of records, with those that were removed.
    public int size() {
        return size;
    }

    /// The first record from this one on that was not removed; [#size] if there is none.
    public int next(int record) {
        return removed.nextClearBit(record);
    }

    public void remove(int from, int end) {
        removed.set(from, end);
    }

    public long offset(int record) {
        return offsets[record];
    }

    public long timeMillis(int record) {
        return millis[record];
    }

    /// Where a record's value begins in the body; for [#size], the end of the last one.
    public int start(int record) {
        return record == 0 ? 0 : ends[record - 1];
    }

    /// The outcome of a record in the last submission.
    ///
    /// @param ofRun the answer to that submission, which applies if the gateway has not read the record
    public Outcome outcome(int record, Outcome ofRun) {
        return Objects.requireNonNullElse(outcomes[record], ofRun);
    }

    /// The end of the records from this one on that have consecutive offsets and were answered together.
    public int endOfSameOutcome(int record) {
        int end = record + 1;
        while (end < size && outcomes[end] != null && outcomes[end] == outcomes[record]
                && offsets[end] == offsets[end - 1] + 1) {
            end++;
        }
        return end;
    }

    void clearOutcomes() {
        outcomes = new @Nullable Outcome[size];
    }

    /// Any thread may call this for its own records. The answer to the run publishes their outcome.
    void setOutcome(int from, int to, Outcome outcome) {
        Arrays.fill(outcomes, from, to, outcome);
    }
}
