package io.openwit.cli.load;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/// The result of each request of one signal. It takes one bit for each request and result, so hours of load take a few
/// megabytes. Protected by its own monitor.
///
/// Requests are numbered from 0, and all have the same number of rows. So the rows of request `n` begin at `n x rows`.
final class RowFates {
    /// Limits the requests of one signal. A run ends when it is reached.
    static final int MAX_REQUESTS = Integer.MAX_VALUE - 64;

    private final int rowsPerRequest;
    private final BitSet begun = new BitSet();
    private final BitSet acknowledged = new BitSet();
    private final BitSet partlyAcknowledged = new BitSet();
    private final BitSet refused = new BitSet();

    /// A consistent view of all four results.
    record Ranges(
            List<RowRange> acknowledged,
            List<RowRange> partlyAcknowledged,
            List<RowRange> refused,
            List<RowRange> unacknowledged) {}

    RowFates(int rowsPerRequest) {
        this.rowsPerRequest = rowsPerRequest;
    }

    synchronized void begun(int request) {
        begun.set(request);
    }

    synchronized void acknowledged(int request) {
        acknowledged.set(request);
    }

    synchronized void partlyAcknowledged(int request) {
        partlyAcknowledged.set(request);
    }

    synchronized void refused(int request) {
        refused.set(request);
    }

    synchronized Ranges ranges() {
        BitSet unknown = (BitSet) begun.clone();
        unknown.andNot(acknowledged);
        unknown.andNot(partlyAcknowledged);
        unknown.andNot(refused);
        return new Ranges(rows(acknowledged), rows(partlyAcknowledged), rows(refused), rows(unknown));
    }

    private List<RowRange> rows(BitSet requests) {
        List<RowRange> ranges = new ArrayList<>();
        int first = requests.nextSetBit(0);
        while (first >= 0) {
            int behind = requests.nextClearBit(first);
            ranges.add(new RowRange((long) first * rowsPerRequest, (long) behind * rowsPerRequest - 1));
            first = requests.nextSetBit(behind);
        }
        return List.copyOf(ranges);
    }
}
