package io.openwit.storage.search;

import io.openwit.model.Clocks;
import io.openwit.model.Signal;
import io.openwit.storage.files.StorageOnDisk;
import io.openwit.storage.parquet.ParquetTimeRanges;
import io.openwit.storage.sql.LocalQueryInputFiles;
import io.openwit.storage.sql.QueryFailedException;
import io.openwit.storage.sql.QueryScope;
import io.openwit.storage.sql.QueryTimeRange;
import io.openwit.storage.sql.StagedRowCopies;
import io.openwit.storage.sql.VisibleTenants;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Divides a time into slices that one query reads in about a second, by the sizes and times of the stored files.
///
/// The slices have no gaps, whatever the files are. So files that change meanwhile, and staged rows, can only make a
/// slice slower. Thread-safe.
///
/// Design note: a client that widens its slices by their speed would run from a quiet night into a whole busy day.
public final class TimeSlicer {
    /// About two million logs.
    public static final long USUAL_BYTES = 256L << 20;

    /// The slices grow up to so many times the first one.
    public static final int MAX_GROWTH = 16;

    /// A row counts at least so much, however well it compresses, and a file counts this much more for being opened.
    private static final long ROW_BYTES = 128;
    private static final long FILE_BYTES = 64 << 10;

    /// The time whose files are listed first. It grows until it has enough bytes.
    private static final long FIRST_SECONDS = Duration.ofHours(1).toSeconds();
    private static final long YEAR_SECONDS = Duration.ofDays(365).toSeconds();
    private static final int GROWTH = 4;
    private static final int MAX_SLICES = 64;

    private final Lister lister;
    private final long maxBytes;
    private final Duration timeout;
    private final Clocks clocks;

    public record StoredFile(ParquetTimeRanges times, long bytes, long rows) {}

    /// Lists the files that a query would read.
    public interface Lister {
        List<StoredFile> list(QueryScope scope) throws QueryFailedException;
    }

    private record Weight(TimeSlice time, long bytes) {}

    /// @param maxBytes of any slice
    public TimeSlicer(Lister lister, long maxBytes, Duration timeout, Clocks clocks) {
        this.lister = lister;
        this.maxBytes = maxBytes;
        this.timeout = timeout;
        this.clocks = clocks;
    }

    public static TimeSlicer onDisk(StorageOnDisk store, StagedRowCopies copies) {
        return new TimeSlicer(scope -> LocalQueryInputFiles.list(store, copies, scope).stream()
                .map(file -> new StoredFile(file.times(), file.bytes(), file.rows())).toList(),
                Long.MAX_VALUE, store.config.queryTimeout(), store.clocks);
    }

    /// The newest slices of a time, the newest first. The caller asks again for the time before the last one.
    ///
    /// @param firstBytes the size of the first slice; the next ones grow
    /// @return none only if the time is empty
    public List<TimeSlice> slices(Signal signal, TimeSlice time, VisibleTenants visible, long firstBytes)
            throws QueryFailedException {
        long newest = Math.min(time.to(), clocks.wallNanos() / TimeSlice.SECOND_NANOS);
        long largest = Math.min(MAX_GROWTH * firstBytes, maxBytes);
        long seconds = FIRST_SECONDS;
        TimeSlice listed = time.since(newest - seconds);
        List<Weight> files = weigh(signal, listed, visible);
        while (!listed.equals(time) && files.stream().mapToLong(Weight::bytes).sum() < Math.min(USUAL_BYTES, largest)) {
            seconds *= GROWTH;
            TimeSlice longer = seconds > YEAR_SECONDS ? time : time.since(newest - seconds);
            try {
                files = weigh(signal, longer, visible);
            } catch (QueryFailedException e) {
                if (e.reason() == QueryFailedException.Reason.TOO_LARGE) {
                    break; // the next call begins with a short time again
                }
                throw e;
            }
            listed = longer;
        }
        return divide(listed, files, Math.min(firstBytes, largest), largest);
    }

    private List<Weight> weigh(Signal signal, TimeSlice time, VisibleTenants visible) throws QueryFailedException {
        QueryTimeRange needed = QueryTimeRange.ofRows(
                signal, time.from() * TimeSlice.SECOND_NANOS, time.to() * TimeSlice.SECOND_NANOS - 1);
        QueryScope scope = new QueryScope(Map.of(signal, needed), visible, clocks.monotonicNanos() + timeout.toNanos());
        return lister.list(scope).stream().map(file -> {
            ParquetTimeRanges.Range rows = file.times.ofRows(signal);
            return new Weight(TimeSlice.around(rows.first(), rows.last()),
                    FILE_BYTES + Math.max(file.bytes, file.rows * ROW_BYTES));
        }).toList();
    }

    private List<TimeSlice> divide(TimeSlice time, List<Weight> files, long firstBytes, long largest) {
        List<TimeSlice> slices = new ArrayList<>();
        long bytes = firstBytes;
        for (TimeSlice rest = time; rest.seconds() > 0 && slices.size() < MAX_SLICES;) {
            slices.add(longestEndOf(rest, files, bytes));
            rest = rest.before(slices.getLast().from());
            bytes = Math.min(bytes * GROWTH, largest);
        }
        return slices;
    }

    /// At least one second.
    private TimeSlice longestEndOf(TimeSlice time, List<Weight> files, long bytes) {
        long tooEarly = time.from() - 1;
        long from = time.to() - 1;
        while (from - tooEarly > 1) {
            long middle = (from + tooEarly) / 2;
            if (fits(time.since(middle), files, bytes)) {
                from = middle;
            } else {
                tooEarly = middle;
            }
        }
        return time.since(from);
    }

    /// Rows are taken to be evenly spread in a file. But one late row makes a file seem long, so the files that end in
    /// the slice are also limited as a whole.
    private boolean fits(TimeSlice slice, List<Weight> files, long bytes) {
        double spread = 0;
        long ending = 0;
        for (Weight file : files) {
            long shared = file.time.since(slice.from()).before(slice.to()).seconds();
            spread += (double) file.bytes * shared / Math.max(1, file.time.seconds());
            ending += shared > 0 && file.time.to() < slice.to() ? file.bytes : 0;
        }
        return spread <= bytes && ending <= Math.max(bytes, Math.min(USUAL_BYTES, maxBytes));
    }
}
