package io.openwit.archive.bucket;

import io.openwit.archive.ArchiveCatalogueEntry.Archived;
import io.openwit.archive.JoinedBatchSplitter;
import io.openwit.archive.bucket.ArchivePackReader.Entry;
import io.openwit.disk.Disk;
import io.openwit.disk.DiskFile;
import io.openwit.job.Job;
import io.openwit.model.BatchId;
import io.openwit.model.Clocks;
import io.openwit.model.CountText;
import io.openwit.model.MalformedBatchException;
import io.openwit.model.NodeId;
import io.openwit.model.TenantId;
import io.openwit.objects.ObjectStore;
import io.openwit.objects.ObjectStore.Listed;
import io.openwit.objects.ObjectUploadBody;
import io.openwit.objects.ObjectUrl;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Removes the batches of one tenant from the packs, a pack in each step. A pack is replaced under its name, even if
/// no batch is left, so that its series stays complete.
///
/// An erasure can transfer the whole archive. The node whose id sorts first also erases the packs of the nodes that the
/// command did not reach.
///
/// Owned by the uploader's thread, except for [#waitsFor].
public final class ArchiveBucketEraser {
    private static final Duration RETRY = Duration.ofSeconds(5);

    private final ArchiveUploadConfig config;
    private final ObjectStore store;
    private final Disk disk;
    final Job job;
    private final Order order;

    /// The directories of the days that are left; null before the bucket is listed.
    private @Nullable Queue<ObjectUrl> days;

    private final Queue<Listed> packs = new ArrayDeque<>();

    /// Packs that are tried again after all others.
    private final Queue<Listed> damaged = new ArrayDeque<>();

    private volatile Optional<String> waitsFor;

    /// What to erase: all of the tenant's batches that this node has uploaded, except those behind its cut, and those
    /// of absent nodes that arrived before the order.
    ///
    /// @param takingPart the ingest nodes that erase their own objects; the first of them also takes the absent nodes
    /// @param cuts the bucket has batches behind them if it was turned off, or if the node was restored
    public record Order(TenantId tenant, Instant ordered, Set<NodeId> takingPart, Map<NodeId, BatchId> cuts) {
        private boolean isLater(Entry entry, boolean isOwn) {
            BatchId id = entry.batch().id();
            boolean hasArrivedLater = Instant.ofEpochSecond(0, entry.batch().arrivalNanos()).isAfter(ordered);
            // A disk that was lost before the order may have had higher epochs, so the id alone does not decide.
            BatchId cut = cuts.getOrDefault(id.node(), id);
            return isOwn
                    ? id.compareTo(cut) > 0 && (id.incarnation() == cut.incarnation() || hasArrivedLater)
                    : hasArrivedLater;
        }
    }

    ArchiveBucketEraser(ArchiveUploadConfig config, ObjectStore store, Disk disk, Clocks clocks, Order order) {
        this.config = config;
        this.store = store;
        this.disk = disk;
        this.order = order;
        job = Job.inRounds(RETRY, clocks, this::step);
        waitsFor = Optional.of("the objects in " + config.url() + " are being listed");
    }

    /// Empty when the bucket has no batch of the tenant. Thread-safe.
    public Optional<String> waitsFor() {
        return waitsFor;
    }

    /// @return whether more work is due at once
    private boolean step() {
        try {
            advance();
            return true;
        } catch (IOException e) {
            waitsFor = Optional.of(String.valueOf(e.getMessage()));
            return false;
        }
    }

    private void advance() throws IOException {
        if (days == null) {
            Set<ObjectUrl> found = new LinkedHashSet<>();
            store.list(takesAbsentNodes() ? config.url() : config.folder(), object -> {
                ArchiveObjectName.parse(object.url())
                        .filter(name -> isErasedHere(name.folder()))
                        .ifPresent(name -> found.add(ArchiveObjectName.dayOf(name.folder(), name.day())));
                // A killed upload has left a part of a pack, which no reader uses.
                if (object.isDraft()
                        && ArchiveObjectName.folderOf(object.url()).filter(this::isErasedHere).isPresent()) {
                    store.delete(object.url());
                }
            });
            days = new ArrayDeque<>(found);
        } else if (!packs.isEmpty()) {
            try {
                rewrite(packs.element());
            } catch (MalformedBatchException _) {
                damaged.add(packs.element()); // reported when it is tried again
            }
            packs.remove();
            waitsFor = Optional.of("the objects in " + config.url() + " are being rewritten: " + packs.size()
                    + " of a day, and " + CountText.count(days.size(), "more day"));
        } else if (!days.isEmpty()) {
            List<Listed> found = new ArrayList<>();
            store.list(days.element(), object -> ArchiveObjectName.parse(object.url()).filter(ArchiveObjectName::isPack)
                    .ifPresent(_ -> found.add(object)));
            packs.addAll(found);
            days.remove();
        } else if (!damaged.isEmpty()) {
            retry(damaged.element());
            damaged.remove();
        } else {
            waitsFor = Optional.empty();
        }
    }

    /// One node does this, because two that rewrite a pack for different tenants would undo each other's work.
    private boolean takesAbsentNodes() {
        return order.takingPart.stream().allMatch(node -> node.compareTo(config.node()) >= 0);
    }

    private boolean isErasedHere(ObjectUrl folder) {
        return folder.equals(config.folder()) || folder.equals(config.url().resolve(folder.name()))
                && order.takingPart.stream().noneMatch(node -> node.value().equals(folder.name()));
    }

    private void retry(Listed object) throws IOException {
        try {
            OptionalLong bytes = store.size(object.url());
            if (bytes.isPresent()) {
                rewrite(new Listed(object.url(), bytes.getAsLong(), object.modified()));
            }
        } catch (MalformedBatchException e) {
            throw new IOException(object.url() + " may have rows of the tenant, and cannot be rewritten ("
                    + e.getMessage() + "): delete this object", e);
        }
    }

    private void rewrite(Listed object) throws IOException, MalformedBatchException {
        Path draft = config.scratch().resolve("erased.pack");
        boolean isOwn = config.folder().contains(object.url());
        try (ArchivePackReader pack = new ArchivePackReader(store, object)) {
            List<Entry> all;
            try {
                all = pack.readIndex();
            } catch (NoSuchFileException _) {
                return; // retention has deleted it
            }
            Predicate<Entry> stays = entry -> !entry.tenant().equals(order.tenant) || order.isLater(entry, isOwn);
            Set<Archived> touched = all.stream().filter(stays.negate()).map(pack::carrier).collect(Collectors.toSet());
            if (!touched.isEmpty()) {
                // The copy is needed, because each attempt of a put reads its content again.
                copy(pack, all.stream().filter(stays).toList(), entry -> touched.contains(pack.carrier(entry)), draft);
                store.put(object.url(), ObjectUploadBody.of(disk, draft));
            }
        } finally {
            disk.delete(draft);
        }
    }

    /// @param isCutOut whether a batch is joined to an erased one
    private void copy(ArchivePackReader pack, List<Entry> kept, Predicate<Entry> isCutOut, Path draft)
            throws IOException, MalformedBatchException {
        disk.createDirectories(config.scratch());
        try (DiskFile file = disk.create(draft)) {
            List<Entry> written = new ArrayList<>();
            long at = ArchivePackReader.head(kept).length;
            for (Entry entry : kept) {
                JoinedBatchSplitter.Single batch = isCutOut.test(entry)
                        ? pack.single(entry)
                        : new JoinedBatchSplitter.Single(entry.batch(), pack.bytesOf(entry.batch()));
                file.write(new ByteBuffer[] {batch.noted()}, 1, at);
                at += batch.entry().length();
                written.add(new Entry(entry.tenant(), entry.signal(), batch.entry()));
            }
            file.write(new ByteBuffer[] {ByteBuffer.wrap(ArchivePackReader.head(written))}, 1, 0);
        }
    }
}
