package io.openwit.storage.publish;

import io.openwit.disk.Disk;
import io.openwit.objects.ObjectStore;
import io.openwit.objects.ObjectUploadBody;
import io.openwit.objects.ObjectUrl;
import io.openwit.storage.files.TaskWaiter;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;

/// Moves local files to the object store, several at a time, because each request takes tens of milliseconds there.
/// Used by one thread.
///
/// With the default intervals, a node that gets all three signals makes 360 PUTs an hour for one tenant, and 5,760 for
/// 1,000 tenants. Above 8,300 rows a second it makes proportionally more, because `flush_rows` closes files earlier.
public final class LakeUploader implements Closeable {
    /// A further upload waits for the oldest one.
    private static final int MAX_IN_FLIGHT = 8;

    private final Disk disk;
    private final ObjectStore objects;
    private final Executor threads;
    private final ArrayDeque<FutureTask<Boolean>> inFlight = new ArrayDeque<>();

    LakeUploader(Disk disk, ObjectStore objects, Executor threads) {
        this.disk = disk;
        this.objects = objects;
        this.threads = threads;
    }

    /// Begins an upload. The file is deleted afterwards, also if it fails.
    ///
    /// @throws IOException an earlier upload has failed
    public void move(Path file, ObjectUrl url) throws IOException {
        inFlight.add(new FutureTask<>(() -> {
            try (Closeable _ = () -> disk.delete(file)) {
                objects.put(url, ObjectUploadBody.of(disk, file));
            }
            return true;
        }));
        threads.execute(inFlight.getLast());
        if (inFlight.size() >= MAX_IN_FLIGHT) {
            TaskWaiter.await(inFlight.remove(), IOException.class);
        }
    }

    /// Waits for all uploads.
    ///
    /// @throws IOException one has failed
    @Override
    public void close() throws IOException {
        if (!inFlight.isEmpty()) {
            try (Closeable _ = this) {
                TaskWaiter.await(inFlight.remove(), IOException.class);
            }
        }
    }
}
