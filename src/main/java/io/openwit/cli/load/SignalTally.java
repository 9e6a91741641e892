package io.openwit.cli.load;

import java.util.concurrent.atomic.AtomicLong;

/// The running counts of one signal. Thread-safe. The counts of a request change one after another, so a reader may see
/// only some of the changes.
final class SignalTally {
    final AtomicLong requestsThrottled = new AtomicLong();
    final AtomicLong requestsRetried = new AtomicLong();
    final AtomicLong bytesSent = new AtomicLong();

    private final int rowsPerRequest;
    private final RowFates fates;
    private final AtomicLong requestsBegun = new AtomicLong();
    private final AtomicLong requestsAcknowledged = new AtomicLong();
    private final AtomicLong requestsRefused = new AtomicLong();
    private final AtomicLong rowsRejected = new AtomicLong();
    private final AtomicLong duplicateRequests = new AtomicLong();
    private final AtomicLong bytesAcknowledged = new AtomicLong();

    SignalTally(int rowsPerRequest) {
        this.rowsPerRequest = rowsPerRequest;
        fates = new RowFates(rowsPerRequest);
    }

    void begun(int request) {
        fates.begun(request);
        requestsBegun.incrementAndGet();
    }

    /// @param rejected rows of the request that the server rejected
    void acknowledged(int request, long rejected, int bytes) {
        if (rejected > 0) {
            fates.partlyAcknowledged(request);
            rowsRejected.addAndGet(Math.min(rejected, rowsPerRequest));
        } else {
            fates.acknowledged(request);
        }
        bytesAcknowledged.addAndGet(bytes);
        requestsAcknowledged.incrementAndGet();
    }

    void refused(int request) {
        fates.refused(request);
        requestsRefused.incrementAndGet();
    }

    void duplicateAcknowledged() {
        duplicateRequests.incrementAndGet();
    }

    LoadCounts counts() {
        // Reads the results before the starts, so that the difference is never negative.
        long acknowledged = requestsAcknowledged.get();
        long rejectedRows = rowsRejected.get();
        long refused = requestsRefused.get();
        long duplicates = duplicateRequests.get();
        long begun = requestsBegun.get();
        long unacknowledged = begun - acknowledged - refused;
        return new LoadCounts(
                begun,
                acknowledged,
                refused,
                unacknowledged,
                requestsThrottled.get(),
                requestsRetried.get(),
                duplicates,
                begun * rowsPerRequest,
                acknowledged * rowsPerRequest - rejectedRows,
                rejectedRows,
                refused * rowsPerRequest,
                unacknowledged * rowsPerRequest,
                duplicates * rowsPerRequest,
                bytesAcknowledged.get(),
                bytesSent.get());
    }

    LoadReport.SignalReport report() {
        RowFates.Ranges ranges = fates.ranges();
        return new LoadReport.SignalReport(
                counts(),
                ranges.acknowledged(),
                ranges.partlyAcknowledged(),
                ranges.refused(),
                ranges.unacknowledged());
    }
}
