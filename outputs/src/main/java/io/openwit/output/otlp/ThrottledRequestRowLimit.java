package io.openwit.output.otlp;

/// Limits the rows of a queue's requests while its backend throttles them. Owned by the sender's thread.
///
/// A backend answers 429 both when its rate is used up, and when a request exceeds its burst and can never pass. So a
/// request that is throttled repeatedly is halved, but at first not below a size that the backend has taken. If that
/// size is throttled too, the rate is the cause, and smaller requests would only slow the queue down. Loki counts a
/// resource's attributes once for each line, so even a request of the default size can exceed its burst of 6 MB.
final class ThrottledRequestRowLimit {
    /// Requests that are throttled in a row before the first halving.
    private static final int TRIES = 2;

    /// After this many throttled requests in a row, a size that the backend has taken earlier proves nothing.
    private static final int MAX_TRUSTING_THROTTLES = 8;

    /// A lowered limit stays for this many taken requests. Each further one that reaches the limit doubles it.
    private static final int STEADY_REQUESTS = 16;

    private int maxRows = Integer.MAX_VALUE;

    /// The most rows that the backend has taken in one request.
    private int takenRows;

    /// What [#takenRows] was before a long run of throttled requests. That size gets another chance after the next
    /// success, because the run may have been an outage, or a limit of requests for each minute.
    private int doubtedRows;

    private int refusals;
    private int tries;
    private int steadyRequests;

    int maxRows() {
        return maxRows;
    }

    /// Whether the limit stays as it is for now. Otherwise a request that reaches it may be too large.
    boolean isSteady() {
        return steadyRequests > 0;
    }

    void throttled(int rows) {
        if (++refusals >= MAX_TRUSTING_THROTTLES) {
            doubtedRows = Math.max(doubtedRows, takenRows);
            takenRows = 0;
        }
        if (rows <= takenRows) {
            maxRows = Math.max(maxRows, 2 * takenRows);
            tries = 0;
            steadyRequests = 0;
        } else if (++tries >= TRIES) {
            maxRows = Math.max(Math.ceilDiv(rows, 2), takenRows);
            steadyRequests = STEADY_REQUESTS;
        }
    }

    void taken(int rows) {
        takenRows = Math.max(takenRows, rows);
        refusals = 0;
        tries = 0;
        if (doubtedRows > maxRows) {
            maxRows = doubtedRows;
            steadyRequests = 0;
        } else if (steadyRequests > 0) {
            steadyRequests--;
        } else if (rows >= maxRows) {
            maxRows = (int) Math.min(2L * maxRows, Integer.MAX_VALUE);
        }
        doubtedRows = 0;
    }
}
