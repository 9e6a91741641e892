package io.openwit.objects;

import io.openwit.telemetry.LakeMetrics;
import io.openwit.telemetry.Metrics;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.util.OptionalLong;

/// Sends each call to the bucket or the directory that its URL names, and counts it.
public final class ObjectStores implements ObjectStore {
    private final ObjectStore directories = new Directories();
    private final ObjectStore buckets;
    private final LakeMetrics metrics;

    private interface Call<T> {
        T run(ObjectStore store) throws IOException;
    }

    /// Connects to nothing yet.
    public ObjectStores(BucketConfig config, Metrics metrics) {
        this.metrics = metrics.lake;
        buckets = new Buckets(config);
    }

    @Override
    public void put(ObjectUrl url, ObjectContent content) throws IOException {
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

    private <T> T call(String operation, ObjectUrl url, Call<T> call) throws IOException {
        String result = "ok";
        try {
            return call.run(url.isFile() ? directories : buckets);
        } catch (IOException e) {
            result = e instanceof NoSuchFileException ? "missing" : "failed";
            throw e;
        } finally {
            metrics.objectRequests.labelValues(operation, result).inc();
        }
    }

    @Override
    public void close() {
        buckets.close();
    }
}
