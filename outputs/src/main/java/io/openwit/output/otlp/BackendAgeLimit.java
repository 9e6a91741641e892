package io.openwit.output.otlp;

import com.google.common.primitives.Longs;
import io.openwit.model.Signal;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.LongStream;

/// Finds the time from which a backend takes rows, by requests with a single row, and keeps older and newer rows in
/// separate requests. The older rows are offered once, and a rejection then counts for their whole request.
///
/// Halving would take two requests for each old row. It would also repeat good rows, because Loki stores the good rows
/// of a request that it answers with 400.
///
/// Each queue has one. Times are those of [InFlightOtlpBatch#times]. Owned by the sender's thread.
///
/// Before a restore, replay or redrive sends rows that are older than five minutes, it tries the oldest one alone.
/// Loki's limit differs between streams, so Loki may have stored some of the rows that count as refused.
///
/// Source: Loki's `pkg/distributor/distributor.go`, and `Push` in its `pkg/ingester/stream.go`.
final class BackendAgeLimit {
    private static final Pattern ABOUT_AGE =
            Pattern.compile("(?i)too[ _-]old|too[ _]far[ _](behind|in[ _]the[ _]past)|older than|oldest accept");

    /// Until the backend has rejected a row for its age, rows whose times are this close share a request untested.
    private static final long SAME_AGE_NANOS = Duration.ofSeconds(1).toNanos();

    /// A backend that gives no reason is taken to have a limit after it has rejected this many of the oldest rows.
    private static final int MAX_SUSPICIONS = 256;

    /// Rows up to this time are too old.
    private long refusedNanos = Long.MIN_VALUE;

    /// Rows from this time on are young enough.
    private long takenNanos = Long.MAX_VALUE;

    /// Rejections without a word about age, each of a newer row than the one before, and the time of the last one.
    private int suspicions;

    private long suspectedNanos = Long.MIN_VALUE;
    private boolean isProbing;

    /// Whether the next request has to wait for the answer to the last one.
    boolean isProbing() {
        return isProbing;
    }

    /// `Long.MIN_VALUE` if no row was too old.
    long refusedNanos() {
        return refusedNanos;
    }

    /// Returns the rows for the next request, and then the others, if there are any.
    List<OtlpRequestRowIndices> divide(OtlpRequestRowIndices rows) {
        long[] times = timesOf(rows).toArray();
        long[] untested = Arrays.stream(times).filter(time -> time > refusedNanos && time < takenNanos).sorted()
                .toArray();
        boolean knowsLimit = refusedNanos != Long.MIN_VALUE;
        isProbing = untested.length > 0
                && (knowsLimit || Arrays.stream(times).anyMatch(time -> time - SAME_AGE_NANOS > untested[0]));
        if (!isProbing) {
            return knowsLimit ? rows.partition(place -> times[place] <= refusedNanos) : List.of(rows);
        }
        // The limit moves, so rows leave as soon as they are known to pass. Points have to keep their order.
        if (knowsLimit && rows.first().signal != Signal.METRICS && Longs.max(times) >= takenNanos) {
            return rows.partition(place -> times[place] >= takenNanos);
        }
        long probed = untested[!knowsLimit ? 0 : takenNanos == Long.MAX_VALUE ? untested.length - 1
                : untested.length / 2];
        int probe = Longs.indexOf(times, probed);
        return rows.partition(place -> place == probe);
    }

    void taken(OtlpRequestRowIndices rows) {
        suspicions = suspicions < MAX_SUSPICIONS ? 0 : suspicions;
        takenNanos = timesOf(rows).filter(time -> time > refusedNanos).reduce(takenNanos, Math::min);
    }

    /// Learns from a request that the backend has rejected for its content.
    ///
    /// @return whether all its rows are too old
    boolean refused(OtlpRequestRowIndices rows, String why) {
        long newest = timesOf(rows).max().orElse(Long.MAX_VALUE);
        if (rows.rows() == 1 && newest != Long.MAX_VALUE && newest > refusedNanos) {
            if (newest > suspectedNanos && newest < takenNanos) {
                suspicions++;
                suspectedNanos = newest;
            }
            if (ABOUT_AGE.matcher(why).find() || suspicions >= MAX_SUSPICIONS && newest < takenNanos) {
                refusedNanos = newest;
                // The limit moves with the backend's clock.
                takenNanos = takenNanos <= newest ? Long.MAX_VALUE : takenNanos;
            }
        }
        return newest <= refusedNanos;
    }

    private static LongStream timesOf(OtlpRequestRowIndices rows) {
        return rows.pieces().stream().filter(piece -> piece.inFlightBatch().times().length > 0)
                .flatMapToLong(piece -> piece.rows().stream().mapToLong(row -> piece.inFlightBatch().times()[row]));
    }
}
