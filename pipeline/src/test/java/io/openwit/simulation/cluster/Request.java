package io.openwit.simulation.cluster;

import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import java.util.List;
import java.util.Optional;

/// An OTLP request. Each of its rows is an event of its own, even if another event has the same content. A retry sends
/// the same object again.
///
/// @param number counts the requests of a run
/// @param key the `Idempotency-Key`
/// @param body protobuf
@SuppressWarnings("ArrayRecordComponent")
record Request(
        int number, TenantId tenant, Signal signal, Times times, Optional<String> key, List<Row> rows, byte[] body) {
    /// The times of the rows, as docs/guarantees.md#duplicates distinguishes them.
    enum Times {
        /// At least two different times have digits below the microsecond.
        EXACT,
        COARSE,
        NONE
    }

    /// Whether the request itself shows that it is a retry, whichever gateway it reaches.
    boolean identifiesItself() {
        return signal == Signal.TRACES || times == Times.EXACT || key.isPresent();
    }

    @Override
    public String toString() {
        return "request " + number + " (" + signal.label() + ", times " + times + (key.isPresent() ? ", key)" : ")");
    }
}
