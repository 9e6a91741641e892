package io.openwit.storage.receive;

import io.grpc.ServerCallHandler;
import io.openwit.storage.SteppedStore;
import io.openwit.storage.files.Store;
import io.openwit.wire.flight.PutMessage;
import java.io.IOException;
import java.util.Optional;
import org.apache.arrow.memory.RootAllocator;

/// The Flight service of storage without a server. The test makes the calls.
public final class SteppedFlight {
    private SteppedFlight() {}

    public static ServerCallHandler<PutMessage, byte[]> of(SteppedStore process) throws IOException {
        Store store = process.store;
        BatchCheck check = new BatchCheck(new RootAllocator(), store.config.limits().batchBytes());
        SharedSenders shared = new SharedSenders(store);
        return new FlightService(store.config, Optional.empty(), 1, check, process.lander, shared, store.telemetry);
    }
}
