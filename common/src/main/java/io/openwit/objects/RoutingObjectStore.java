package io.openwit.objects;

import io.openwit.telemetry.LakeMetrics;
import io.openwit.telemetry.Metrics;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;

/// Sends each call to the bucket or the directory that its URL names, and counts it.
public final class RoutingObjectStore implements ObjectStore {
    private static final long MAX_PROBE_WAIT_SECONDS = 30;

    private final ObjectStore directories = new DirectoryObjectStore();
    private final S3ObjectStore buckets;
    private final LakeMetrics metrics;

    /// The directories whose probe has not passed, each with the name of the probe.
    private final Map<ObjectUrl, String> unproven = new ConcurrentHashMap<>();

    /// The directories of [#requireMarker], each with its marker.
    private final Map<ObjectUrl, ObjectUrl> markers = new ConcurrentHashMap<>();

    /// Held while a probe is repeated.
    private final ReentrantLock probing = new ReentrantLock(true);

    private interface Call<T> {
        T run(ObjectStore store) throws IOException;
    }

    /// Connects to nothing yet.
    public RoutingObjectStore(BucketConfig config, Metrics metrics) {
        this.metrics = metrics.lake;
        buckets = new S3ObjectStore(config);
    }

    /// Empty if the keys for buckets come from the SDK's usual sources.
    public Optional<AwsKeyFile> keyFile() {
        return buckets.keyFile();
    }

    /// Makes each call below a `file://` directory fail while a file is missing. Without its volume, a mount point is
    /// an empty directory of the local disk, in which every call would succeed.
    public void requireMarker(ObjectUrl directory, ObjectUrl marker) {
        markers.put(directory, marker);
    }

    @Override
    public void put(ObjectUrl url, ObjectUploadBody content) throws IOException {
        repeatProbes(url);
        var _ = call("put", url, store -> {
            store.put(url, content);
            return true;
        });
        metrics.objectBytesWritten.inc(content.bytes());
    }

    @Override
    public InputStream read(ObjectUrl url, long offset) throws IOException {
        return call("get", url, store -> store.read(url, offset));
    }

    @Override
    public OptionalLong size(ObjectUrl url) throws IOException {
        return call("head", url, store -> store.size(url));
    }

    @Override
    public void list(ObjectUrl directory, Visitor visitor) throws IOException {
        repeatProbes(directory);
        var _ = call("list", directory, store -> {
            store.list(directory, visitor);
            return true;
        });
    }

    @Override
    public void delete(ObjectUrl url) throws IOException {
        var _ = call("delete", url, store -> {
            store.delete(url);
            return true;
        });
    }

    /// If the probe fails, each later call that writes or lists in the directory repeats it first, until it passes. So
    /// a store that was away at the start gets no object that its listings would miss.
    @Override
    public void probe(ObjectUrl directory, String name) throws IOException {
        unproven.put(directory, name);
        repeatProbes(directory);
    }

    private void repeatProbes(ObjectUrl url) throws IOException {
        for (ObjectUrl directory : List.copyOf(unproven.keySet())) {
            if ((directory.equals(url) || directory.contains(url)) && !probing.isHeldByCurrentThread()) {
                awaitTurn(directory);
                try {
                    String name = unproven.get(directory);
                    if (name != null) {
                        ObjectStore.super.probe(directory, name);
                        unproven.remove(directory);
                    }
                } finally {
                    probing.unlock();
                }
            }
        }
    }

    private void awaitTurn(ObjectUrl directory) throws IOException {
        try {
            if (!probing.tryLock(MAX_PROBE_WAIT_SECONDS, TimeUnit.SECONDS)) {
                throw new IOException(directory + " cannot be used yet: the store has not answered the probe");
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException(directory + " cannot be used: the wait for its probe was interrupted");
        }
    }

    private <T> T call(String operation, ObjectUrl url, Call<T> call) throws IOException {
        String result = "ok";
        try {
            checkMounted(url);
            T answer = call.run(url.isFile() ? directories : buckets);
            // The mount may have been lost during the call. A reader already has its file open, and has to close it.
            if (!(answer instanceof InputStream)) {
                checkMounted(url);
            }
            return answer;
        } catch (IOException e) {
            result = e instanceof NoSuchFileException ? "missing" : "failed";
            throw e;
        } finally {
            metrics.objectRequests.labelValues(operation, result).inc();
        }
    }

    private void checkMounted(ObjectUrl url) throws IOException {
        for (Map.Entry<ObjectUrl, ObjectUrl> each : markers.entrySet()) {
            if ((each.getKey().equals(url) || each.getKey().contains(url))
                    && directories.size(each.getValue()).isEmpty()) {
                throw new IOException(each.getValue() + " is missing; mount the volume, or create that file if you"
                        + " have emptied or replaced the volume");
            }
        }
    }

    @Override
    public void close() {
        buckets.close();
    }
}
