package io.openwit.cli;

import io.openwit.follower.archive.ArchiveDamage;
import io.openwit.follower.archive.ArchiveRestore;
import io.openwit.follower.archive.bucket.BucketReader;
import java.io.PrintWriter;

/// Prints each damage of an archive, and counts them.
final class ArchiveDamages {
    private final PrintWriter err;
    private int count;

    ArchiveDamages(PrintWriter err) {
        this.err = err;
    }

    boolean isEmpty() {
        return count == 0;
    }

    void print(ArchiveDamage damage) {
        print(damage.file().toString(), damage.offset(), damage.rows(), damage.what());
    }

    void print(BucketReader.Damage damage) {
        print(damage.object().toString(), damage.offset(), damage.rows(), damage.what());
    }

    private void print(String name, long offset, long rows, String what) {
        count++;
        err.println("damaged: " + ArchiveRestore.lineOf(name, offset, rows, what));
    }
}
