package io.openwit.gateway;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Keeps rows that were rejected for their content, after the rest of their request was accepted. Also keeps whole
/// requests on which OpenWit's own code has failed. Thread-safe.
public interface RejectedRowSink {
    /// Keeps nothing. Rejected rows are only counted, and clients send whole requests again.
    RejectedRowSink COUNTED = new RejectedRowSink() {
        @Override
        public int maxBytes(ExportRequest request) {
            return 0;
        }

        @Override
        public CompletableFuture<Boolean> keep(ExportRequest request, List<Rows> rows) {
            return CompletableFuture.completedFuture(rows.stream().noneMatch(Rows::isWholeRequest));
        }
    };

    /// Most bytes of rejected rows to copy for a request; 0 to copy none. The worker asks before it copies anything.
    int maxBytes(ExportRequest request);

    /// @param rows one element for each encoding
    /// @return completes with true if the request may be answered as accepted. False if its rows must be kept but could
    ///     not be; the client must then send the request again
    CompletableFuture<Boolean> keep(ExportRequest request, List<Rows> rows);

    /// Rejected rows of one request, or the whole request.
    ///
    /// @param rejected number of rejected rows; `value` may contain fewer. 0 for a whole request
    /// @param reason the reasons, in one line
    /// @param value a request that contains only these rows; empty if they exceed the limit
    record Rows(long rejected, String reason, RequestEncoding encoding, byte[] value) {
        public boolean isWholeRequest() {
            return rejected == 0;
        }
    }
}
