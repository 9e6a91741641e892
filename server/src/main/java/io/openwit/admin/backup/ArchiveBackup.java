package io.openwit.admin.backup;

import io.openwit.archive.ArchiveBackupLister;
import io.openwit.disk.BackupCollector;
import io.openwit.disk.CopiedFileVerifier;
import io.openwit.disk.Disk;
import java.io.IOException;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/// Takes the archive as of one of its commits: the state, and of each day the catalogue and the bytes that it lists.
record ArchiveBackup(Disk disk, BackupFileCollector collector, Path directory) {
    /// The open day counts as damaged when its files have not matched this many states.
    private static final int MAX_MISMATCHES = 3;

    void take() throws IOException {
        if (!disk.exists(directory)) {
            return;
        }
        int mismatches = 0;
        for (int attempt = 0; attempt < BackupCollector.MAX_ATTEMPTS; attempt++) {
            ArchiveBackupLister lister = new ArchiveBackupLister(disk, directory);
            if (!lister.isDayUnchanged()) {
                continue;
            }
            // Only the open day depends on the state. After a merge or an erasure it needs a later one.
            Optional<LocalDate> open = lister.openDay();
            if (open.isPresent() && !takeDay(lister, open.get())) {
                if (!lister.isDayUnchanged() || ++mismatches < MAX_MISMATCHES) {
                    continue;
                }
                takeDamaged(lister.folder(open.get()));
            }
            takeRest(lister);
            return;
        }
        throw BackupCollector.restless(directory);
    }

    private void takeRest(ArchiveBackupLister lister) throws IOException {
        for (LocalDate day : lister.closedDays()) {
            if (!takeDay(lister, day)) {
                takeDamaged(lister.folder(day));
            }
        }
        if (lister.state().isPresent()) {
            collector.writePosition(lister.stateFile(), lister.state().get());
        }
        collector.takeTree(directory, path -> ArchiveBackupLister.isPlain(String.valueOf(path.getFileName())));
    }

    /// @return false if the files of the day do not match its catalogue; none of them is taken then
    private boolean takeDay(ArchiveBackupLister lister, LocalDate day) throws IOException {
        Map<Path, Long> taken = new HashMap<>();
        Optional<Map<Path, Long>> listed = takeListed(lister, day, taken);
        if (listed.isPresent() && listed.get().equals(taken)) {
            return true;
        }
        keepOnly(Map.of(), taken);
        return false;
    }

    /// Takes a day as it is, unless retention has deleted it.
    private void takeDamaged(Path day) throws IOException {
        if (disk.exists(day)) {
            collector.damaged(day + " does not match its catalogue");
            collector.takeTree(day, _ -> true);
        }
    }

    /// Takes what the catalogue lists, until no merge has changed the catalogue meanwhile.
    ///
    /// @param taken receives the files that exist, with their lengths
    /// @return as [ArchiveBackupLister#files]
    private Optional<Map<Path, Long>> takeListed(ArchiveBackupLister lister, LocalDate day, Map<Path, Long> taken)
            throws IOException {
        Optional<Map<Path, Long>> listed = lister.files(day);
        for (int attempt = 0; attempt < BackupCollector.MAX_ATTEMPTS; attempt++) {
            keepOnly(listed.orElse(Map.of()), taken);
            for (Map.Entry<Path, Long> file : listed.orElse(Map.of()).entrySet()) {
                Path path = file.getKey();
                boolean isStream = ArchiveBackupLister.isStream(path);
                CopiedFileVerifier check = isStream ? lister::verifyStream : CopiedFileVerifier.NONE;
                if (!taken.containsKey(path) && collector.takePrefix(path, file.getValue(), isStream, check)) {
                    taken.put(path, file.getValue());
                }
            }
            Optional<Map<Path, Long>> again = lister.files(day);
            if (again.equals(listed)) {
                return listed;
            }
            listed = again;
        }
        throw BackupCollector.restless(lister.folder(day));
    }

    private void keepOnly(Map<Path, Long> wanted, Map<Path, Long> taken) throws IOException {
        for (Path file : List.copyOf(taken.keySet())) {
            if (!Objects.equals(taken.get(file), wanted.get(file))) {
                collector.forget(file);
                taken.remove(file);
            }
        }
    }
}
