package io.openwit.node;

import io.openwit.base.keys.HostPort;
import io.openwit.base.model.BatchConsumer;
import io.openwit.base.model.BatchHeader;
import io.openwit.base.model.FingerprintKey;
import io.openwit.base.model.NodeId;
import io.openwit.base.model.RowMask;
import io.openwit.base.process.CommandException;
import io.openwit.base.process.Loops;
import io.openwit.base.process.StopWatch;
import io.openwit.base.process.Wiring;
import io.openwit.cluster.ClusterRoutes;
import io.openwit.wire.bulk.BulkClient;
import io.openwit.wire.bulk.BulkClientConfig;
import io.openwit.wire.bulk.BulkSettings;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.function.Supplier;

/// The connections of a gateway to its ingest nodes, each with a thread that keeps it open. Called by one thread at a
/// time.
final class IngestLinks implements ClusterRoutes.Connector {
    private static final Duration LOOP_PAUSE = Duration.ofSeconds(1);

    private final Wiring wiring;
    private final Supplier<String> token;

    /// Separate from those of the node, because connections come and go while the node starts and stops other loops.
    private final Loops loops;

    private final Map<BulkClient, Running> open = new LinkedHashMap<>();

    private int opened;

    private record Running(String thread, StopWatch.Peer peer) {}

    IngestLinks(Wiring wiring) {
        this.wiring = wiring;
        token = token(wiring);
        loops = new Loops(wiring.telemetry(), LOOP_PAUSE);
    }

    /// Reads the token for ingest nodes. Its file is read again for each new stream, because an operator may have
    /// renewed it.
    private static Supplier<String> token(Wiring wiring) {
        Optional<Path> file = wiring.get(BulkSettings.GATEWAY_TOKEN_FILE);
        if (file.isEmpty()) {
            return () -> "";
        }
        return () -> {
            try {
                return Files.readString(file.get()).strip();
            } catch (IOException e) {
                throw new UncheckedIOException(
                        BulkSettings.GATEWAY_TOKEN_FILE.name() + ": " + file.get() + " cannot be read: " + e, e);
            }
        };
    }

    /// @throws CommandException the token for the ingest nodes cannot be read
    void checkToken() throws CommandException {
        try {
            var _ = token.get();
        } catch (UncheckedIOException e) {
            throw CommandException.usage(String.valueOf(e.getMessage()), e);
        }
    }

    /// @param node the node that is expected at this address; empty if any node will do
    BulkClient open(HostPort address, Optional<NodeId> node) {
        BulkClient client = new BulkClient(
                BulkClientConfig.of(address.host(), address.port(), token, wiring.tls().toIngestNodes(), node),
                wiring.clocks(),
                wiring.telemetry(),
                wiring.virtualThreads(),
                wiring.random());
        opened++;
        String thread = "bulk-client-" + opened;
        StopWatch.Peer peer = wiring.stopWatch()
                .watch("ingest node " + address, client::isAwaited, client::acceptedBatches, client::close);
        open.put(client, new Running(thread, peer));
        loops.start(thread, client);
        return client;
    }

    @Override
    public ClusterRoutes.Connection open(HostPort address, NodeId expected) {
        return new Link(open(address, Optional.of(expected)));
    }

    /// Closes a connection. Batches without an answer are *Unavailable*.
    private void close(BulkClient client) {
        client.close();
        Running running = open.remove(client);
        if (running != null) {
            running.peer.forget();
            loops.stop(running.thread, wiring.stopTimeout());
        }
    }

    void closeAll() {
        List.copyOf(open.keySet()).forEach(this::close);
    }

    private final class Link implements ClusterRoutes.Connection {
        private final BulkClient client;

        Link(BulkClient client) {
            this.client = client;
        }

        @Override
        public BatchConsumer consumer() {
            return client;
        }

        @Override
        public Future<Optional<RowMask>> recognise(BatchHeader header) {
            return client.recognise(header);
        }

        @Override
        public boolean isFailing() {
            return client.isFailing();
        }

        @Override
        public Optional<FingerprintKey> fingerprintKey() {
            return client.isKnown() ? Optional.of(client.fingerprintKey()) : Optional.empty();
        }

        @Override
        public void abandon(String why) {
            client.abandon(why);
        }

        @Override
        public void close() {
            IngestLinks.this.close(client);
        }
    }
}
