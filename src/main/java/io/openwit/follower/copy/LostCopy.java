package io.openwit.follower.copy;

import io.openwit.base.objects.ObjectStore;
import io.openwit.base.objects.ObjectUrl;
import io.openwit.follower.handoff.Destination;
import io.openwit.follower.resend.BatchSource;
import io.openwit.follower.resend.Target;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/// The copy of a node's WAL, for `wal replay`. The objects are only read, and the node may be running. Owned by one
/// thread.
public final class LostCopy {
    private final List<CopyReader> readers = new ArrayList<>();

    /// Lists the objects, and reads the newest head of each start.
    ///
    /// @param node `processing.wal.copy.url` with the name of the node, or the directory of one start
    /// @param executor runs the downloads
    public LostCopy(ObjectStore store, ObjectUrl node, Executor executor) throws IOException {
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

    /// The batches for storage, divided among the endpoints that an operator names as [Destination#among] says.
    public BatchSource toStorage(Map<Destination, Target> endpoints) {
        return owed((debt, head) -> debt.endpoint().flatMap(owner -> {
            List<Destination> all = head.endpoints();
            return owner.among(endpoints.keySet(), named -> all.size() > 1 && all.stream().anyMatch(named::standsFor))
                    .map(endpoints::get)
                    .or(() -> Optional.of(Target.closed("add --endpoint " + owner.name() + "=grpc://HOST:PORT")));
        }));
    }

    public BatchSource toOutput(String name, Target to) {
        return owed((debt, _) -> Optional.of(to).filter(_ -> debt.endpoint().isEmpty() && debt.name().equals(name)));
    }

    /// The batches of all starts, the oldest first. If one recipient fails, the others still get theirs.
    private BatchSource owed(BiFunction<CopyDebt, CopyHead, Optional<Target>> ways) {
        return resend -> {
            for (CopyReader reader : readers) {
                try {
                    reader.whyNoHead().ifPresent(resend::damaged);
                } catch (IOException e) {
                    resend.failed(String.valueOf(e.getMessage()));
                }
                for (CopyDebt debt : reader.head().map(CopyDebt::all).orElse(List.of())) {
                    Optional<Target> target = ways.apply(debt, reader.head().orElseThrow());
                    if (target.isPresent()) {
                        CopyReplay.Part part = new CopyReplay.Part(debt.firstObject(), Long.MAX_VALUE, debt::includes);
                        CopyReplay replay = new CopyReplay(reader, part, target.get(), _ -> {});
                        resend.attempt(replay.to(), replay,
                                why -> "the batches in " + reader.start().place().url() + " for " + debt + ": " + why);
                    }
                }
            }
        };
    }
}
