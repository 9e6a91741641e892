package io.openwit.storage.lake.maintenance;

import io.openwit.model.Signal;
import io.openwit.objects.ObjectUrl;
import io.openwit.storage.lake.LakeTable;
import io.openwit.storage.lake.ledger.LakeLedger.Entry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.iceberg.ManifestFile;
import org.apache.iceberg.ManifestFiles;
import org.apache.iceberg.Snapshot;
import org.apache.iceberg.Table;
import org.apache.iceberg.TableMetadata;
import org.apache.iceberg.io.CloseableIterable;

/// Finds the locations of all objects that a table needs. It holds one manifest at a time, and the names of all.
final class ReferencedObjectFinder {
    /// Publishes that one transaction lists.
    private static final int PAGE_PUBLISHES = 200;

    private ReferencedObjectFinder() {}

    /// Checks a data file, a delete file or a file of statistics.
    interface Check {
        /// Throws if the file cannot be trusted to exist.
        ///
        /// @param source the manifest or the metadata that names the file
        void check(String source, String location) throws IOException;
    }

    /// Visits what the ledger, the metadata, and any snapshot of any branch or tag name; some of it more than once.
    ///
    /// @throws IOException a file cannot be read or contradicts another, so the visited locations are incomplete
    static void visit(LakeMaintenanceContext context, Signal signal, Consumer<String> visitor, Check check)
            throws IOException {
        // Files move from the ledger to the table, so the other order could miss some.
        List<Entry> page = context.lake().ledger().above(signal, 0, PAGE_PUBLISHES).entries();
        while (!page.isEmpty()) {
            page.forEach(entry -> visitor.accept(entry.file().url().toString()));
            page = context.lake().ledger().above(signal, page.getLast().number(), PAGE_PUBLISHES).entries();
        }
        Table table = context.load(signal).iceberg();
        TableMetadata metadata = LakeTable.metadataOf(table);
        visitor.accept(metadata.metadataFileLocation());
        metadata.previousFiles().forEach(earlier -> visitor.accept(earlier.file()));
        List<String> statistics = new ArrayList<>();
        visitStatistics(metadata, statistics::add);
        for (String location : statistics) {
            check.check(metadata.metadataFileLocation(), location);
            visitor.accept(location);
        }
        visitSnapshots(context, table, metadata.snapshots(), visitor, check);
    }

    /// The part of [#visit] that reads these snapshots.
    static void visitSnapshots(
            LakeMaintenanceContext context, Table table, List<Snapshot> snapshots, Consumer<String> visitor,
            Check check)
            throws IOException {
        Set<String> visited = new HashSet<>();
        for (Snapshot snapshot : snapshots) {
            context.checkGoingOn();
            visitor.accept(snapshot.manifestListLocation());
            Set<String> ofSnapshot = new HashSet<>();
            for (ManifestFile manifest : LakeTable.manifestsOf(table, snapshot)) {
                // The names of the manifests of one commit differ in a single digit.
                if (!ofSnapshot.add(manifest.path())) {
                    throw UnreferencedObjectSweep
                            .refusal(snapshot.manifestListLocation() + " names " + manifest.path() + " twice");
                }
                if (visited.add(manifest.path())) {
                    context.checkGoingOn();
                    visitor.accept(manifest.path());
                    for (String location : countedFiles(table, manifest)) {
                        check.check(manifest.path(), location);
                        visitor.accept(location);
                    }
                }
            }
        }
    }

    /// The live files of a manifest, if they are as many as its list says. Damage can mark an entry as deleted.
    private static List<String> countedFiles(Table table, ManifestFile manifest) throws IOException {
        List<String> files = new ArrayList<>();
        visitFiles(table, manifest, files::add);
        Integer added = manifest.addedFilesCount();
        Integer existing = manifest.existingFilesCount();
        if (added != null && existing != null && files.size() != added + existing) {
            throw UnreferencedObjectSweep.refusal(
                    manifest.path() + " has " + files.size() + " files, but its list counts " + (added + existing));
        }
        return files;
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
