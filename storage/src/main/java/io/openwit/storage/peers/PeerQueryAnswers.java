package io.openwit.storage.peers;

import io.openwit.disk.Disk;
import io.openwit.disk.DiskFile;
import io.openwit.flight.FlightGet.Piece;
import io.openwit.model.FailureText;
import io.openwit.model.Signal;
import io.openwit.storage.files.OneLineText;
import io.openwit.storage.files.ParquetFileSummary;
import io.openwit.storage.files.StorageOnDisk;
import io.openwit.storage.files.TaskWaiter;
import io.openwit.storage.lake.ledger.StoragePeerTable.Peer;
import io.openwit.storage.parquet.ParquetFooter;
import io.openwit.storage.parquet.ParquetTimeRanges;
import io.openwit.storage.peers.PeerQueryCall.SilentException;
import io.openwit.storage.sql.QueryFailedException;
import io.openwit.storage.sql.QueryFailedException.Reason;
import io.openwit.storage.sql.QueryScope;
import io.openwit.storage.sql.StagedParquetFile;
import io.openwit.storage.sql.StagedParquetFile.Named;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.random.RandomGenerator;

/// The answers of all other storage nodes to one ticket. Each node is read by a thread of its own, which writes the
/// copies to `tmp/`. Closing it ends the calls and deletes the copies. Its methods are called by one thread.
final class PeerQueryAnswers implements AutoCloseable {
    /// The copies of one query on this disk.
    private static final long MAX_BYTES = 1L << 30;

    /// The names of one query, of which each takes some 300 bytes of heap.
    private static final long MAX_BATCHES = 200_000;

    /// Keeps the warning short enough for an HTTP header.
    private static final int MAX_NAMED = 8;

    private static final Logger LOG = Logger.getLogger(PeerQueryAnswers.class.getName());

    private final StorageOnDisk store;
    private final RandomGenerator random;
    private final QueryScope scope;
    private final List<Reader> readers = new ArrayList<>();
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicLong batches = new AtomicLong();

    /// @param random thread-safe; for the names of files
    PeerQueryAnswers(StorageOnDisk store, RandomGenerator random, QueryScope scope) {
        this.store = store;
        this.random = random;
        this.scope = scope;
    }

    void ask(Peer peer, Executor threads) {
        Reader reader = new Reader(peer);
        readers.add(reader);
        threads.execute(reader::run);
    }

    /// Waits until each node has answered or is silent.
    ///
    /// @throws QueryFailedException a node has needed rows and cannot read them, or the time is up
    List<StagedParquetFile> await() throws QueryFailedException, IOException {
        try {
            for (Reader reader : readers) {
                long left = scope.deadlineNanos() - store.clocks.monotonicNanos();
                TaskWaiter.await(reader.ended, left, QueryFailedException.class);
            }
        } catch (TimeoutException e) {
            throw new QueryFailedException(Reason.TOO_LARGE, "the query has used up its time while it waited for the"
                    + " newest rows of the other storage nodes", e);
        } catch (InterruptedIOException e) {
            throw new QueryFailedException(Reason.FAILED, "the query was interrupted", e);
        }
        return readers.stream().flatMap(reader -> reader.parts.stream()).toList();
    }

    /// Why the answer may lack rows, after [#await].
    List<String> warnings() {
        List<String> warnings = new ArrayList<>();
        List<String> silent = readers.stream().filter(reader -> !reader.ended.resultNow())
                .map(reader -> reader.peer.node().toString()).toList();
        if (!silent.isEmpty()) {
            warnings.add("the answer may lack the newest rows of storage nodes that do not answer: "
                    + String.join(", ", silent.subList(0, Math.min(silent.size(), MAX_NAMED)))
                    + (silent.size() > MAX_NAMED ? " and " + (silent.size() - MAX_NAMED) + " more" : "")
                    + " (start them, or run `openwit lake forget NODE` for a node that is gone for good)");
        }
        readers.stream()
                .flatMap(reader -> reader.warnings.stream().map(text -> "on " + reader.peer.node() + ", " + text))
                .limit(MAX_NAMED)
                .forEach(warnings::add);
        return warnings;
    }

    /// Waits for the readers, which end at their next message or after the silence at the latest.
    @Override
    public void close() {
        readers.forEach(reader -> reader.isWanted = false);
        for (Reader reader : readers) {
            reader.ended.exceptionally(_ -> false).join();
            reader.files.forEach(this::delete);
        }
    }

    private void delete(Path file) {
        try {
            store.layout.disk().delete(file);
        } catch (IOException e) {
            LOG.log(Level.WARNING, "a file stays until the next start: {0}", FailureText.of(e));
        }
    }

    /// Reads the answer of one node. Other threads look at the lists only after [#ended].
    private final class Reader {
        final Peer peer;
        final List<StagedParquetFile> parts = new ArrayList<>();
        final List<String> warnings = new ArrayList<>();
        final List<Path> files = new ArrayList<>();
        /// The batches of the copy that is arriving.
        final List<Named> named = new ArrayList<>();
        /// Whether the whole answer has arrived. The complete copies of a broken answer are used all the same.
        final CompletableFuture<Boolean> ended = new CompletableFuture<>();

        volatile boolean isWanted = true;
        private long written;

        Reader(Peer peer) {
            this.peer = peer;
        }

        void run() {
            try {
                boolean hasAnswered = read();
                store.telemetry.metrics().lake.peerCalls.labelValues(hasAnswered ? "answered" : "silent").inc();
                ended.complete(hasAnswered);
            } catch (IOException e) {
                LOG.log(Level.WARNING, "the rows of " + peer + " cannot be kept for a query: {0}", FailureText.of(e));
                ended.completeExceptionally(new QueryFailedException(Reason.FAILED, "the newest rows of storage node "
                        + peer.node() + " cannot be kept for the query; the log of this node says why", e));
            } catch (Throwable e) {
                ended.completeExceptionally(e);
            }
        }

        private boolean read() throws IOException, QueryFailedException, InterruptedException {
            try (PeerQueryCall call = new PeerQueryCall(peer, store.config.peers(), PeerQueryMessages.ticket(scope))) {
                for (Optional<Piece> piece = call.next(); piece.isPresent() && isWanted; piece = call.next()) {
                    take(piece.get());
                }
                return true;
            } catch (SilentException | IllegalArgumentException e) {
                LOG.warning("a query goes on without the staged rows of " + peer + ": " + e.getMessage());
                return false;
            }
        }

        private void take(Piece piece) throws IOException, QueryFailedException {
            String[] words = piece.text().split("[ \n]", 2);
            String rest = words.length == 1 ? "" : words[1];
            switch (words[0]) {
                case PeerQueryMessages.ALIVE -> LOG.log(Level.FINEST, "{0} is making copies", peer);
                case PeerQueryMessages.WARNING -> warnings.add(OneLineText.of(rest));
                case PeerQueryMessages.BATCHES -> addBatches(PeerQueryMessages.parseBatches(rest));
                case PeerQueryMessages.BYTES -> write(piece.body());
                case PeerQueryMessages.COPY -> endCopy(Signal.ofLabel(rest));
                default -> throw new IllegalArgumentException("its answer has an unknown message");
            }
        }

        private void addBatches(List<Named> more) throws QueryFailedException {
            checkLimit(batches.addAndGet(more.size()), MAX_BATCHES, " batches");
            named.addAll(more);
        }

        private void write(ByteBuffer body) throws IOException, QueryFailedException {
            int length = body.remaining();
            checkLimit(bytes.addAndGet(length), MAX_BYTES, " bytes");
            store.telemetry.metrics().lake.peerBytes.inc(length);
            Disk disk = store.layout.disk();
            if (written == 0) {
                files.add(store.layout.temporary().resolve(
                        "peer-" + Long.toHexString(random.nextLong()) + ParquetFileSummary.SUFFIX));
            }
            try (DiskFile out = written == 0 ? disk.create(files.getLast()) : disk.open(files.getLast())) {
                out.write(new ByteBuffer[] {body}, 1, written);
            }
            written += length;
        }

        private void endCopy(Signal signal) throws IOException {
            if (written == 0) {
                throw new IllegalArgumentException("its answer has a copy without bytes");
            }
            Path file = files.getLast();
            store.checks.verifyWhole(file, true);
            ParquetTimeRanges times = ParquetTimeRanges.of(file, ParquetFooter.read(store.layout.disk(), file));
            parts.add(new StagedParquetFile(signal, file, times, List.copyOf(named)));
            named.clear();
            written = 0;
        }
    }

    private static void checkLimit(long amount, long limit, String unit) throws QueryFailedException {
        if (amount > limit) {
            throw new QueryFailedException(Reason.TOO_LARGE, "the other storage nodes have more than " + limit + unit
                    + " that are not yet in the lake; try again when they have uploaded them");
        }
    }
}
