package io.openwit.handoff.sent;

import com.google.common.collect.Sets;
import io.openwit.model.BatchId;
import io.openwit.model.FailureText;
import io.openwit.model.NodeId;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Says what one output has sent of archived batches. It holds the notes on some minutes, so ask it roughly in the
/// order of arrival. Owned by one thread.
///
/// An output keeps its record through a new name, or through a new account or address. Files with its address and
/// account count first, and those with only its name count for the other batches.
///
/// The record lacks rows that are older than the output or the record, or that came from a lost WAL. It also lacks rows
/// that an output of the account has never processed, because that output was removed or has skipped them. A backfill
/// skips a batch until all outputs of the account have processed it, and skips the five minutes of a damaged file.
public final class SentRecord {
    private static final Rows UNKNOWN = new Rows(false, false, false, new BitSet(), new BitSet(), new BitSet());

    /// The heap for the notes on one batch, without the bits of its rows.
    private static final int BATCH_BYTES = 256;

    /// A slot and its two neighbours are loaded at a time.
    private static final int LOADED_SLOTS = 3;

    private final SentRecordOwner output;
    private final List<SentRecordStore> stores;
    private final Predicate<BatchId> isAsked;
    private final Consumer<String> damages;
    private final Map<Place, Map<BatchId, Notes>> loaded = new HashMap<>();
    private final Set<Place> damaged = new HashSet<>();
    private final Set<String> writers = new HashSet<>();
    private long maxSlotBytes = Long.MAX_VALUE;
    private long slotBytes;
    private boolean hasReportedLimit;

    /// What has become of the rows of a batch. The caller does not change the sets.
    ///
    /// @param isPassed whether all outputs of the account are done with the batch; if not, they may have sent further
    ///     rows, or yet do so
    /// @param isAwaited whether only some of these outputs are done with it
    /// @param wasOffered whether a Flight server may know the id of the batch
    /// @param rejected as [SentNote.Kind#REJECTED], and not sent later
    /// @param rejectedLive the rows with such a note of the output itself, and not only of a restore
    public record Rows(
            boolean isPassed, boolean isAwaited, boolean wasOffered, BitSet sent, BitSet rejected,
            BitSet rejectedLive) {}

    private record Place(NodeId node, long slot) {}

    /// The joined notes on one batch.
    private static final class Notes {
        private final BitSet taken = new BitSet(0);
        private final BitSet restored = new BitSet(0);
        private final BitSet rejected = new BitSet(0);
        private final BitSet rejectedLive = new BitSet(0);
        private @Nullable BitSet inAllOffers;
        private boolean isPassed;
        private boolean isPassedInAccount;

        /// The outputs that have noted [SentNote.Kind#SHARED], and how many of them pass the batch together.
        private Set<String> sharers = Set.of();

        private int neededSharers;

        void add(SentNote note, SentRecordOwner owner, boolean hasAccount) {
            boolean isRestore = owner.isRestore();
            switch (note.kind()) {
                case TAKEN -> (isRestore ? restored : taken).or(note.rows());
                case REJECTED -> {
                    rejected.or(note.rows());
                    if (!isRestore) {
                        rejectedLive.or(note.rows());
                    }
                }
                case OFFERED -> {
                    inAllOffers = Objects.requireNonNullElse(inAllOffers, note.rows());
                    inAllOffers.and(note.rows());
                }
                case PASSED -> {
                    isPassed = true;
                    isPassedInAccount |= hasAccount && !isRestore;
                }
                case SHARED -> {
                    sharers = Sets.union(sharers, Set.of(owner.name())).immutableCopy();
                    neededSharers = Math.max(neededSharers, note.rows().cardinality());
                    // The other outputs of a former account send nothing to the present one.
                    isPassed |= !hasAccount;
                    isPassedInAccount |= hasAccount;
                }
            }
        }

        Rows rows() {
            BitSet sent = (BitSet) taken.clone();
            sent.and(Objects.requireNonNullElse(inAllOffers, taken));
            sent.or(restored);
            rejected.andNot(sent);
            boolean isAwaited = !isPassed && sharers.size() < neededSharers;
            return new Rows(!isAwaited && (isPassed || neededSharers > 0), isAwaited,
                    inAllOffers != null || !sent.isEmpty() || !rejected.isEmpty(), sent, rejected, rejectedLive);
        }
    }

    /// @param isAsked the notes on other batches take no memory
    /// @param damages takes a line for each damaged file
    public SentRecord(
            SentRecordOwner output, List<SentRecordStore> stores, Predicate<BatchId> isAsked,
            Consumer<String> damages) {
        this.output = output;
        this.stores = List.copyOf(stores);
        this.isAsked = isAsked;
        this.damages = damages;
    }

    /// Limits the heap for the notes of each node. Further batches count as unknown, and `damages` is told.
    public SentRecord limitedTo(long bytes) {
        maxSlotBytes = bytes / LOADED_SLOTS;
        return this;
    }

    public Rows of(BatchId batch, long arrivalNanos) throws IOException {
        Place place = new Place(batch.node(), SentFileName.slotOf(arrivalNanos));
        Map<BatchId, Notes> batches = loaded.get(place);
        if (batches == null) {
            loaded.keySet().removeIf(other -> other.node.equals(place.node) && Math.abs(other.slot - place.slot) > 1);
            batches = load(place);
            loaded.put(place, batches);
        }
        Notes notes = batches.get(batch);
        return notes == null ? UNKNOWN : notes.rows();
    }

    /// Whether the notes on a batch are unknown because a file is damaged. Call this after [#of].
    public boolean isDamaged(BatchId batch, long arrivalNanos) {
        return damaged.contains(new Place(batch.node(), SentFileName.slotOf(arrivalNanos)));
    }

    /// The names of the outputs whose notes were read so far. [Rows] does not say which of them has sent a row.
    public Set<String> writers() {
        return Set.copyOf(writers);
    }

    private Map<BatchId, Notes> load(Place place) throws IOException {
        List<SentFileFormat.Content> files = new ArrayList<>();
        for (SentRecordStore store : stores) {
            for (SentRecordStore.StoredFile file : store.files(place.node, place.slot)) {
                read(file, place.slot).ifPresent(files::add);
            }
        }
        if (files.stream().anyMatch(file -> file.isDamaged)) {
            // The lost notes may be those of rows that the other files show as left out.
            damaged.add(place);
            return Map.of();
        }
        files.sort(Comparator.comparing(file -> !hasAccount(file.owner.orElseThrow())));
        Map<BatchId, Notes> batches = new HashMap<>();
        slotBytes = 0;
        for (SentFileFormat.Content file : files) {
            SentRecordOwner owner = file.owner.orElseThrow();
            writers.add(owner.name());
            file.forEach(note -> {
                if (isAsked.test(note.batch()) && hasRoomFor(note, batches)) {
                    Notes notes = batches.computeIfAbsent(note.batch(), _ -> new Notes());
                    if (hasAccount(owner) || owner.isRestore() || !notes.isPassedInAccount) {
                        notes.add(note, owner, hasAccount(owner));
                    }
                }
            });
        }
        return batches;
    }

    /// A batch gets all its notes or none.
    private boolean hasRoomFor(SentNote note, Map<BatchId, Notes> batches) {
        boolean isNew = !batches.containsKey(note.batch());
        if (isNew && slotBytes >= maxSlotBytes) {
            if (!hasReportedLimit) {
                damages.accept("the sent record has more batches than fit in the node's memory, so it is unknown here"
                        + " whether some rows were sent; `openwit cost` reads the whole record");
            }
            hasReportedLimit = true;
            return false;
        }
        slotBytes += (isNew ? BATCH_BYTES : 0) + note.rows().size() / Byte.SIZE;
        return true;
    }

    /// Empty if the file says nothing about this output.
    private Optional<SentFileFormat.Content> read(SentRecordStore.StoredFile file, long slot) throws IOException {
        SentFileFormat.Content content;
        try {
            content = new SentFileFormat.Content(file.reader().read(), slot);
        } catch (NoSuchFileException _) {
            return Optional.empty(); // retention has deleted the day, whose batches then count as unknown
        } catch (IOException e) {
            throw new IOException(file.place() + ": " + FailureText.of(e), e);
        }
        if (content.isDamaged && content.owner.map(this::isOwn).orElse(true)) {
            damages.accept(file.place() + ": the record of sent rows is damaged, so its five minutes count as unknown");
            return Optional.of(content);
        }
        return content.owner.filter(this::isOwn).map(_ -> content);
    }

    /// A restore may have been given another address under the name of the output.
    private boolean isOwn(SentRecordOwner owner) {
        return hasAccount(owner)
                || owner.name().equals(output.name())
                        && (!owner.isRestore() || owner.address().equals(output.address()));
    }

    private boolean hasAccount(SentRecordOwner owner) {
        return owner.sharesAccountWith(output);
    }
}
