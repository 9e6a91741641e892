package io.openwit.storage.publish;

import io.openwit.base.disk.CheckedText;
import io.openwit.base.disk.Disk;
import io.openwit.storage.files.Store;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/// The number of this node's last publish, in the file `published`. A ledger without it was restored from a backup.
final class LastPublish {
    private static final String KIND = "published";

    private final Disk disk;
    private final Path file;
    private volatile long number;

    private LastPublish(Disk disk, Path file, long number) {
        this.disk = disk;
        this.file = file;
        this.number = number;
    }

    static LastPublish open(Store store) throws IOException {
        Path file = store.layout.root().resolve(KIND);
        long number = store.quarantine.readOrKeep(file, KIND, lines -> Long.parseLong(lines.get(0)),
                "this node cannot tell before its next publish whether Postgres was restored").orElse(0L);
        return new LastPublish(store.layout.disk(), file, number);
    }

    static boolean exists(Store store) throws IOException {
        return store.layout.disk().exists(store.layout.root().resolve(KIND));
    }

    /// 0 before the first publish.
    long number() {
        return number;
    }

    /// The number is on disk when this returns.
    void save(long published) throws IOException {
        number = published;
        disk.replace(file, CheckedText.encode(KIND, List.of(Long.toString(published))));
    }
}
