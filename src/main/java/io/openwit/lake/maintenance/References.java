package io.openwit.lake.maintenance;

import io.openwit.lake.LakeTable;
import io.openwit.lake.ledger.Ledger.Entry;
import io.openwit.model.Signal;
import io.openwit.objects.ObjectUrl;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.iceberg.HasTableOperations;
import org.apache.iceberg.ManifestFile;
import org.apache.iceberg.ManifestFiles;
import org.apache.iceberg.Snapshot;
import org.apache.iceberg.Table;
import org.apache.iceberg.TableMetadata;
import org.apache.iceberg.io.CloseableIterable;

/// Finds the locations of all objects that a table needs. It holds one manifest at a time, and the names of all.
final class References {
    /// Publishes that one transaction lists.
    private static final int PAGE_PUBLISHES = 200;

    private References() {}

    /// Visits what the ledger, the metadata, and any snapshot of any branch or tag name; some of it more than once.
    ///
    /// @throws IOException a file cannot be read, so the visited locations are incomplete
    static void visit(Upkeep upkeep, Signal signal, Consumer<String> visitor) throws IOException {
        // Files move from the ledger to the table, so the other order could miss some.
        List<Entry> page = upkeep.lake().ledger().above(signal, 0, PAGE_PUBLISHES).entries();
        while (!page.isEmpty()) {
            page.forEach(entry -> visitor.accept(entry.file().url().toString()));
            page = upkeep.lake().ledger().above(signal, page.getLast().number(), PAGE_PUBLISHES).entries();
        }
        Table table = upkeep.load(signal).iceberg();
        TableMetadata metadata = metadataOf(table);
        visitor.accept(metadata.metadataFileLocation());
        metadata.previousFiles().forEach(earlier -> visitor.accept(earlier.file()));
        visitStatistics(metadata, visitor);
        Set<String> visited = new HashSet<>();
        for (Snapshot snapshot : metadata.snapshots()) {
            upkeep.checkGoingOn();
            visitor.accept(snapshot.manifestListLocation());
            for (ManifestFile manifest : LakeTable.manifestsOf(table, snapshot)) {
                if (visited.add(manifest.path())) {
                    upkeep.checkGoingOn();
                    visitor.accept(manifest.path());
                    visitFiles(table, manifest, visitor);
                }
            }
        }
    }

    static TableMetadata metadataOf(Table table) {
        return ((HasTableOperations) table).operations().current();
    }

    static void visitStatistics(TableMetadata metadata, Consumer<String> visitor) {
        metadata.statisticsFiles().forEach(file -> visitor.accept(file.path()));
        metadata.partitionStatisticsFiles().forEach(file -> visitor.accept(file.path()));
    }

    /// Visits the live data files or delete files of a manifest.
    static void visitFiles(Table table, ManifestFile manifest, Consumer<String> visitor) throws IOException {
        try (CloseableIterable<String> paths = ManifestFiles.readPaths(manifest, table.io(), table.specs())) {
            paths.forEach(visitor);
        }
    }

    /// Empty if the location is of another kind of store, or has an unusual form.
    static Optional<ObjectUrl> urlOf(String location) {
        try {
            return Optional.of(ObjectUrl.parse(location));
        } catch (IllegalArgumentException _) {
            return Optional.empty();
        }
    }
}
