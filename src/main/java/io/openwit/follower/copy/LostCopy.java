package io.openwit.follower.copy;

import io.openwit.base.model.Clocks;
import io.openwit.base.objects.ObjectStore;
import io.openwit.base.objects.ObjectUrl;
import io.openwit.follower.copy.CopyHead.OutputMark;
import io.openwit.follower.handoff.Destination;
import io.openwit.follower.output.CopyTarget;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/// The copy of a node's WAL, for `wal replay`. The objects are only read, and the node may be running. Owned by one
/// thread.
public final class LostCopy {
    private final List<CopyReader> readers = new ArrayList<>();
    private final Clocks clocks;

    /// The batches of a replay, by what has become of them.
    ///
    /// @param damaged places that are damaged or missing
    /// @param failed recipients that may still lack batches, because they or the store have failed
    public record Counts(long answered, long answeredBefore, long refused, long damaged, long failed, long rows) {
        public boolean isComplete() {
            return refused + damaged + failed == 0;
        }
    }

    /// Is told what happens.
    public interface Listener {
        void damaged(String line);

        /// Called with a line for each other reason why batches are not delivered.
        void undelivered(String why);

        void answered(Counts counts);
    }

    /// Chooses the way for the batches of an endpoint or an output; empty if they are left out.
    public interface Ways {
        /// The way for one endpoint of a start.
        ///
        /// @param all the endpoints of the same start
        default Optional<CopyTarget> toEndpoint(Destination endpoint, List<Destination> all) {
            return Optional.empty();
        }

        default Optional<CopyTarget> toOutput(String name) {
            return Optional.empty();
        }
    }

    /// Lists the objects, and reads the newest head of each start.
    ///
    /// @param node `processing.wal.copy.url` with the name of the node, or the directory of one start
    /// @param executor runs the downloads
    public LostCopy(ObjectStore store, ObjectUrl node, Executor executor, Clocks clocks) throws IOException {
        this.clocks = clocks;
        List<CopiedStart> starts = CopiedStart.list(store, node);
        Optional<CopyPlace> only = CopyPlace.parse(CopyPlace.parentOf(node), node.name());
        if (starts.isEmpty() && only.isPresent()) {
            CopiedStart start = CopiedStart.empty(only.get()).listAgain(store);
            starts = start.equals(CopiedStart.empty(only.get())) ? List.of() : List.of(start);
        }
        for (CopiedStart start : starts) {
            readers.add(new CopyReader(store, executor, start));
        }
    }

    /// Whether no start has left an object or a mark.
    public boolean isEmpty() {
        return readers.isEmpty();
    }

    private Stream<CopyHead> heads() {
        return readers.stream().flatMap(reader -> reader.head().stream());
    }

    /// Whether a start has sent its batches to storage.
    public boolean hasEndpoints() {
        return heads().anyMatch(head -> !head.endpoints().isEmpty());
    }

    /// The names of the outputs of all starts, each with whether it may lack batches.
    public SortedMap<String, Boolean> outputs() {
        SortedMap<String, Boolean> owed = new TreeMap<>();
        heads().forEach(head -> head.outputs()
                .forEach(output -> owed.merge(output.name(), output.position() < head.end(), Boolean::logicalOr)));
        return owed;
    }

    /// Sends the batches of all starts, the oldest first. If one recipient fails, the others still get theirs.
    public Counts replay(Ways ways, Listener listener) throws InterruptedException {
        Tally tally = new Tally(listener);
        for (CopyReader reader : readers) {
            try {
                reader.whyNoHead().ifPresent(tally::damaged);
            } catch (IOException e) {
                tally.failed(String.valueOf(e.getMessage()));
            }
            for (CopyDebt debt : reader.head().map(CopyDebt::all).orElse(List.of())) {
                Optional<CopyTarget> target = switch (debt) {
                    case CopyDebt.ToEndpoint(Destination endpoint) ->
                        ways.toEndpoint(endpoint, reader.head().orElseThrow().endpoints());
                    case CopyDebt.ToOutput(OutputMark output) -> ways.toOutput(output.name());
                };
                if (target.isPresent()) {
                    replay(reader, debt, target.get(), tally);
                }
            }
        }
        return tally.counts();
    }

    private void replay(CopyReader reader, CopyDebt debt, CopyTarget target, Tally tally) throws InterruptedException {
        try (CopyReplay replay = new CopyReplay(target, debt::includes, tally, clocks)) {
            replay.run(reader, debt.firstObject(), Long.MAX_VALUE);
        } catch (IOException e) {
            tally.failed("the batches in " + reader.start().place().url() + " for " + debt + ": " + e.getMessage());
        }
    }

    private static final class Tally implements CopyReplay.Listener {
        private final Listener listener;

        /// The replay for each endpoint finds the same damage.
        private final Set<String> damages = new HashSet<>();

        private long answered;
        private long answeredBefore;
        private long refused;
        private long failed;
        private long rows;

        Tally(Listener listener) {
            this.listener = listener;
        }

        Counts counts() {
            return new Counts(answered, answeredBefore, refused, damages.size(), failed, rows);
        }

        void failed(String why) {
            failed++;
            listener.undelivered(why);
        }

        @Override
        public void answered(int answeredRows) {
            answered++;
            rows += answeredRows;
            listener.answered(counts());
        }

        @Override
        public void answeredBefore() {
            answeredBefore++;
        }

        @Override
        public boolean answeredInPart(int sentRows) {
            refused++;
            return false;
        }

        /// The command prints the sum of its connections.
        @Override
        public void rejected(long rejectedRows, String why) {}

        @Override
        public void refused(String why) {
            refused++;
            listener.undelivered(why);
        }

        @Override
        public void damaged(String line) {
            if (damages.add(line)) {
                listener.damaged(line);
            }
        }
    }
}
