package io.openwit.follower.output;

import io.openwit.follower.handoff.ReplayDebt;
import io.openwit.follower.handoff.Resender;
import io.openwit.follower.handoff.otlp.ProgressFile;
import io.openwit.follower.handoff.select.Selection;
import io.openwit.wal.WalPosition;
import io.openwit.wal.WalVerifier.StoredBatch;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;

/// The rows that a lost node owes to one output: those behind the output's position, except what its [ProgressFile]
/// shows as taken or done. The files are only read. Owned by one thread.
public final class OutputDebt implements ReplayDebt {
    private final WalPosition first;
    private final Selection selection;
    private final Resender connection;

    /// Empty for a Flight endpoint, which drops the batches that it has.
    private final Optional<ProgressFile> progress;

    /// @param first the output's position
    /// @param connection applies the output's selection
    public OutputDebt(OutputConfig output, OutputDirectory directory, WalPosition first, Resender connection) {
        this.first = first;
        this.connection = connection;
        selection = output.selection();
        progress = output.isOtlp()
                ? Optional.of(new ProgressFile(directory.disk(), directory.progress()))
                : Optional.empty();
    }

    @Override
    public WalPosition first() {
        return first;
    }

    @Override
    public List<Resender> connections() {
        return List.of(connection);
    }

    @Override
    public BitSet rowsOf(StoredBatch batch) {
        if (!selection.takes(batch.header().tenant(), batch.header().signal())) {
            return new BitSet();
        }
        BitSet rows = batch.keep();
        progress.ifPresent(known -> known.removeDelivered(batch.position(), batch.id(), rows));
        return rows;
    }

    @Override
    public Optional<Resender> connectionFor(StoredBatch batch) {
        return Optional.of(connection);
    }
}
