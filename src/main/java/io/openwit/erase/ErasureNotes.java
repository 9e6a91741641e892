package io.openwit.erase;

import io.openwit.disk.CheckedText;
import io.openwit.model.BatchId;
import io.openwit.model.NodeId;
import io.openwit.model.TenantId;
import io.openwit.objects.ObjectContent;
import io.openwit.objects.ObjectStore;
import io.openwit.objects.ObjectUrl;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.logging.Logger;

/// The erasures of an ingest node in one [Bucket], from which a restored backup of that node learns of them.
///
/// ```
/// URL/erasures/ID/TENANT/CUT    a copy of the file of the Erasure, named by UsedBuckets.id and the node's own cut
/// ```
///
/// @param directory `URL/erasures/ID`
public record ErasureNotes(ObjectStore store, ObjectUrl directory, NodeId node) {
    private static final Logger LOG = Logger.getLogger(ErasureNotes.class.getName());

    /// A note, and where it is.
    public record Note(ObjectUrl url, Erasure erasure) {}

    /// Does nothing on a node without a WAL.
    void put(Erasure erasure) throws IOException {
        BatchId cut = erasure.cuts().get(node);
        if (cut != null) {
            store.put(
                    directory.resolve(erasure.tenant() + "/" + cut),
                    ObjectContent.of(CheckedText.encode(Erasure.KIND, erasure.lines()).array()));
        }
    }

    /// Reads the notes of the erasures that the node lacks, in no particular order.
    public List<Note> readUnknown(Erasures known) throws IOException {
        List<Note> notes = new ArrayList<>();
        store.list(directory, object -> {
            String[] parts = object.url().key().substring(directory.prefix().length()).split("/", 2);
            try {
                TenantId tenant = new TenantId(parts[0]);
                if (!known.has(tenant, BatchId.parse(parts[parts.length - 1]))) {
                    notes.add(new Note(object.url(), CheckedText.decode(
                            store.readAll(object.url()), object.url().toString(), Erasure.KIND,
                            lines -> Erasure.parse(tenant, lines))));
                }
            } catch (IllegalArgumentException e) {
                LOG.fine(() -> object.url() + " is no note of an erasure: " + e.getMessage());
            }
        });
        return notes;
    }
}
