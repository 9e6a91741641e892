package io.openwit.node;

import io.openwit.bulk.IngestClient;
import io.openwit.bulk.IngestClientConfig;
import io.openwit.bulk.IngestLinkSettings;
import io.openwit.cluster.KnownMembersFile;
import io.openwit.cluster.routing.IngestNodeRouteUpdater;
import io.openwit.cluster.routing.KafkaOffsetClaimer;
import io.openwit.job.Job;
import io.openwit.keys.HostPort;
import io.openwit.model.BatchConsumer;
import io.openwit.model.BatchHeader;
import io.openwit.model.FailureText;
import io.openwit.model.FingerprintKey;
import io.openwit.model.NodeId;
import io.openwit.model.RowMask;
import io.openwit.process.CommandException;
import io.openwit.process.ShutdownDeadline;
import io.openwit.process.StepperThreads;
import io.openwit.process.Wiring;
import io.openwit.source.SourceSettings;
import io.openwit.stepper.Stepper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/// The connections of a gateway to its ingest nodes, each with a thread that keeps it open, and the thread that follows
/// the cluster. Called by one thread at a time.
final class IngestConnections implements IngestNodeRouteUpdater.Connector {
    private static final long POLL_MILLIS = 20;

    private final Wiring wiring;
    private final StepperThreads.Group routing;

    private final List<Link> open = new ArrayList<>();
    private int opened;

    IngestConnections(Wiring wiring) {
        this.wiring = wiring;
        routing = wiring.threads();
    }

    /// The file is read again for each new stream, because an operator may have renewed the token.
    private String token() {
        Optional<Path> file = wiring.get(IngestLinkSettings.GATEWAY_TOKEN_FILE);
        try {
            return file.isEmpty() ? "" : Files.readString(file.get()).strip();
        } catch (IOException e) {
            throw new UncheckedIOException(
                    IngestLinkSettings.GATEWAY_TOKEN_FILE.name() + ": " + file.get() + " cannot be read: "
                            + FailureText.of(e),
                    e);
        }
    }

    /// @throws CommandException the token for the ingest nodes cannot be read
    void checkToken() throws CommandException {
        try {
            var _ = token();
        } catch (UncheckedIOException e) {
            throw CommandException.usage(String.valueOf(e.getMessage()), e).see("docs/security.md#tokens");
        }
    }

    /// Connects to whichever node has this address.
    IngestClient open(HostPort address) {
        return new Link(address, Optional.empty()).client;
    }

    @Override
    public IngestNodeRouteUpdater.Connection open(HostPort address, NodeId expected) {
        return new Link(address, Optional.of(expected));
    }

    /// Starts the thread that follows the cluster.
    void follow(Stepper routes, KafkaOffsetClaimer claimer) {
        if (wiring.get(SourceSettings.KAFKA_ENABLED)) {
            // Gossip does not name dead ingest nodes to a new process, but they may have uncommitted Kafka records.
            KnownMembersFile file = new KnownMembersFile(wiring.directory().resolve("ingest-nodes"), claimer::nodes);
            claimer.expect(file.read());
            routing.start("ingest-nodes-file", Job.every(Duration.ofSeconds(1), wiring.clocks(), file::step));
        }
        routing.start("routing", routes);
    }

    /// Waits for the first connections, and closes all if the wait is interrupted.
    ///
    /// @return whether the condition has come true within the limit
    boolean await(BooleanSupplier condition, long limitMillis) throws InterruptedException {
        try {
            for (long waited = 0; waited < limitMillis && !condition.getAsBoolean(); waited += POLL_MILLIS) {
                TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
            }
            return condition.getAsBoolean();
        } catch (InterruptedException e) {
            close();
            throw e;
        }
    }

    void close() {
        // If the loop does not end, it may still open connections. They end with the process.
        routing.stop();
        List.copyOf(open).forEach(Link::close);
    }

    private final class Link implements IngestNodeRouteUpdater.Connection {
        private final IngestClient client;
        private final ShutdownDeadline.Peer peer;
        private final StepperThreads.Group thread = wiring.threads();

        Link(HostPort address, Optional<NodeId> node) {
            IngestClientConfig config = IngestClientConfig.of(
                    address.host(), address.port(), IngestConnections.this::token, wiring.tls().toIngestNodes(), node);
            client = new IngestClient(config, wiring.clocks(), wiring.telemetry(), wiring.random());
            peer = wiring.shutdownDeadline()
                    .watch("ingest node " + address, client::isAwaited, client::acceptedBatches, client::close);
            open.add(this);
            opened++;
            thread.start("bulk-client-" + opened, client);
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
        public boolean isConnected() {
            return client.connected();
        }

        @Override
        public boolean isFailing() {
            return client.isFailing();
        }

        @Override
        public Optional<FingerprintKey> fingerprintKey() {
            return client.fingerprintKey();
        }

        @Override
        public void abandon(String why) {
            client.abandonHung(why);
        }

        /// Batches without an answer are *Unavailable*.
        @Override
        public void close() {
            client.close();
            open.remove(this);
            peer.forget();
            thread.stop();
        }
    }
}
