package io.openwit.storage.sql;

import io.openwit.base.disk.DiskFile;
import io.openwit.storage.files.Catalogue;
import io.openwit.storage.files.DayPartition;
import io.openwit.storage.files.LandedFile;
import io.openwit.storage.files.Store;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/// A view of the catalogue with the landing files of the same moment. The files are open, so they can be read even if
/// the converter deletes them. Closing this closes the files, but not the view.
record OpenLandings(Catalogue.View view, List<Open> files) implements Closeable {
    /// Each new attempt is needed only if a conversion ends between two system calls.
    private static final int MAX_ATTEMPTS = 16;

    record Open(LandedFile landing, DiskFile in) {}

    /// @param scope files without a batch of these partitions are left out
    static OpenLandings of(Store store, Predicate<DayPartition> scope) throws IOException {
        for (int attempt = 1;; attempt++) {
            Catalogue.ViewWithLandings moment = store.catalogue.viewWithLandings(scope);
            OpenLandings opened = new OpenLandings(moment.view(), new ArrayList<>());
            try {
                for (LandedFile landing : moment.pending()) {
                    if (landing.batches().stream().anyMatch(batch -> scope.test(batch.partition()))) {
                        opened.files.add(open(store, landing));
                    }
                }
                return opened;
            } catch (IOException e) {
                moment.view().close();
                opened.close();
                if (!(e instanceof NoSuchFileException) || attempt == MAX_ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    private static Open open(Store store, LandedFile landing) throws IOException {
        try {
            return new Open(landing, store.layout.disk().openForReading(landing.file()));
        } catch (NoSuchFileException e) {
            // If the file has not been converted, it has disappeared. The converter opens the gap when it gets the
            // file.
            store.catalogue.requestClose(landing.number());
            throw e;
        }
    }

    @Override
    public void close() throws IOException {
        for (Open each : files) {
            each.in.close();
        }
    }
}
