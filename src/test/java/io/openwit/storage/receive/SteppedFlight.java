package io.openwit.storage.receive;

import io.grpc.ServerCallHandler;
import io.openwit.storage.SteppedStore;
import io.openwit.storage.files.StorageState;
import io.openwit.wire.flight.PutMessage;
import java.io.IOException;
import java.util.Optional;
import org.apache.arrow.memory.RootAllocator;

/// The Flight service of storage without a server. The test makes the calls.
public final class SteppedFlight {
    private SteppedFlight() {}

    public static ServerCallHandler<PutMessage, byte[]> of(SteppedStore process) throws IOException {
        StorageState store = process.store;
        IncomingBatchValidator check =
                new IncomingBatchValidator(new RootAllocator(), store.config.limits().batchBytes());
        SharedSenderEndpoints shared = new SharedSenderEndpoints(store);
        return new FlightService(store.config, Optional.empty(), 1, check, process.stagingWriter, shared,
                store.telemetry);
    }
}
