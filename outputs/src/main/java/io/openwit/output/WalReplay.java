package io.openwit.output;

import io.openwit.disk.Disk;
import io.openwit.handoff.BatchToResend;
import io.openwit.handoff.NamedStorageEndpoint;
import io.openwit.handoff.SelectedRows;
import io.openwit.handoff.UndeliveredWalBatches;
import io.openwit.handoff.resend.BatchSource;
import io.openwit.handoff.resend.Resend;
import io.openwit.handoff.resend.ResendTarget;
import io.openwit.handoff.select.OutputRowSelection;
import io.openwit.model.BatchHeader;
import io.openwit.model.CountText;
import io.openwit.model.GatewayBatchName;
import io.openwit.model.MalformedBatchException;
import io.openwit.output.otlp.OutputProgressFile;
import io.openwit.wal.WalPosition;
import io.openwit.wal.WalVerifier;
import io.openwit.wal.WalVerifier.Damage;
import io.openwit.wal.WalVerifier.StoredBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// The batches that a lost node has not delivered to storage or to an output, in its WAL or in a copy of that
/// directory. The files are only read. If one of several endpoints fails, the others still get theirs. The progress
/// counts bytes.
///
/// A truncated end of a copied WAL is noticed only if the archive or Postgres had read further. A replay records
/// nothing in the WAL or in Postgres, so `openwit batch` still shows the earlier state.
public final class WalReplay implements BatchSource {
    private final WalVerifier wal;

    /// The position before which all batches are delivered.
    private final WalPosition first;

    private final Collection<ResendTarget> targets;
    private final Routing routing;

    private interface Routing {
        /// Announces the batch if it is undelivered; empty if it is not to be sent.
        Optional<Way> wayOf(StoredBatch batch, Resend resend);
    }

    /// Where a batch goes, and which of its rows.
    private record Way(ResendTarget to, BitSet rows) {}

    /// The [UndeliveredWalBatches], divided among the endpoints that an operator names as [NamedStorageEndpoint#among]
    /// says.
    public static WalReplay toStorage(Disk disk, WalVerifier wal, Map<NamedStorageEndpoint, ResendTarget> endpoints)
            throws IOException {
        UndeliveredWalBatches undelivered = UndeliveredWalBatches.read(disk, wal, List.copyOf(endpoints.keySet()));
        Set<NamedStorageEndpoint> unnamed = new HashSet<>();
        return new WalReplay(wal, undelivered.first(), endpoints.values(), (batch, resend) -> {
            NamedStorageEndpoint owner = undelivered.undeliveredTo(batch).orElse(null);
            if (owner == null || !resend.wants(batch.id())) {
                return Optional.empty();
            }
            Optional<NamedStorageEndpoint> named = owner.among(endpoints.keySet(), undelivered::isOneOfSeveral);
            if (named.isEmpty() && unnamed.add(owner)) {
                resend.undelivered("the batches of the node's Flight server " + owner + " are not sent: add --endpoint "
                        + owner.name() + "=grpc://HOST:PORT");
            }
            return named.map(endpoints::get).map(to -> new Way(to, batch.newRowBits()));
        });
    }

    /// The rows behind an output's position, except what its [OutputProgressFile] shows as taken or done.
    ///
    /// @param progress empty for a Flight endpoint, which drops the batches that it has
    public static WalReplay toOutput(WalVerifier wal, WalPosition first, Optional<OutputProgressFile> progress,
            ResendTarget to) {
        return new WalReplay(wal, first, List.of(to), (batch, resend) -> {
            if (!to.selection().takes(batch.header().tenant(), batch.header().signal())) {
                return Optional.empty();
            }
            BitSet rows = batch.newRowBits();
            progress.ifPresent(known -> known.removeDelivered(batch.position(), batch.id(), rows));
            return !rows.isEmpty() && resend.wants(batch.id()) ? Optional.of(new Way(to, rows)) : Optional.empty();
        });
    }

    private WalReplay(WalVerifier wal, WalPosition first, Collection<ResendTarget> targets, Routing routing) {
        this.wal = wal;
        this.first = first;
        this.targets = targets;
        this.routing = routing;
    }

    /// The bytes of the WAL that [#read] passes. This reads the heads of all batches.
    public long backlogBytes() throws IOException {
        long end = wal.list().segments().stream().mapToLong(WalVerifier.SegmentReport::end).max().orElse(0);
        return wal.firstBatch(first).map(batch -> Math.max(0, end - batch.bytes())).orElse(0L);
    }

    @Override
    public void read(Resend resend) throws IOException, InterruptedException {
        Reading reading = new Reading(resend);
        wal.readBacklog(first, reading);
        targets.forEach(to -> reading.attempt(to, _ -> resend.finish(to)));
        if (reading.isInterrupted) {
            throw new InterruptedException("interrupted while batches were sent");
        }
    }

    /// Describes damage for the operator.
    public static String lineOf(Damage damage) {
        String rows = damage.rows() < 0
                ? "an unknown number of rows"
                : (damage.exact() ? "" : "at least ") + CountText.count(damage.rows(), "row");
        return damage.file() + " at " + damage.offset()
                + (damage.position() < 0 ? "" : " (position " + damage.position() + ")") + ", " + rows + " lost: "
                + damage.what();
    }

    private final class Reading implements WalVerifier.BatchReader {
        private final Resend resend;
        private final Set<ResendTarget> working = new HashSet<>(targets);

        /// Where the batch of the last call of [#wants] stands, and its way. The verifier asks twice for most batches.
        private long position = -1;

        private Optional<Way> way = Optional.empty();
        private boolean isInterrupted;

        Reading(Resend resend) {
            this.resend = resend;
        }

        @Override
        public boolean wants(StoredBatch batch) {
            if (batch.position() != position) {
                resend.passed(position < 0 ? 0 : batch.position() - position);
                position = batch.position();
                way = routing.wayOf(batch, resend).filter(found -> working.contains(found.to));
            }
            return way.isPresent();
        }

        @Override
        public void batch(StoredBatch batch, ByteBuffer sealed) {
            way.ifPresent(its -> attempt(its.to, _ -> send(batch, sealed, its)));
        }

        private void send(StoredBatch batch, ByteBuffer sealed, Way its) throws IOException, InterruptedException {
            BatchHeader header = batch.header();
            Optional<GatewayBatchName> origin =
                    header.origin().map(name -> new GatewayBatchName(name, batch.duplicates()));
            try {
                SelectedRows rows = resend.filter().of(header.signal(), sealed, its.rows, OutputRowSelection.ALL);
                BatchToResend kept = new BatchToResend(
                        batch.id(), origin, header.tenant(), header.signal(), rows.count(), rows.sealed());
                resend.send(its.to, kept, rows.sealed().remaining());
            } catch (MalformedBatchException e) {
                damaged(new Damage(
                        batch.file(), batch.offset(), batch.position(), its.rows.cardinality(), true,
                        "the checksums of batch " + batch.id() + " are right, but its rows cannot be opened: "
                                + e.getMessage()));
            }
        }

        void attempt(ResendTarget to, BatchSource work) {
            try {
                if (!isInterrupted && !resend.attempt(to, work, why -> why + "; the same command sends the rest")) {
                    working.remove(to);
                }
            } catch (InterruptedException _) {
                isInterrupted = true; // ends the reading, and then the run
            }
        }

        @Override
        public boolean shouldStop() {
            return isInterrupted || working.isEmpty();
        }

        @Override
        public void damaged(Damage damage) {
            resend.damaged(lineOf(damage));
        }
    }
}
