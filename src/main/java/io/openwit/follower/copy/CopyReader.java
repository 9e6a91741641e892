package io.openwit.follower.copy;

import io.openwit.base.objects.ObjectStore;
import io.openwit.follower.copy.CopyFormat.Content;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;

/// Reads the objects of one start in their order, and finds those that are damaged or missing. Owned by one thread.
final class CopyReader {
    /// The most objects that are downloaded at the same time.
    static final int READ_AHEAD = 4;

    private final ObjectStore store;
    private final Executor executor;
    private final CopiedStart start;
    private final Optional<CopyHead> head;

    /// Takes what a reader finds.
    interface Visitor {
        void batch(CopiedBatch batch) throws IOException, InterruptedException;

        void damaged(String line);

        /// Nothing more can be had of the objects before this number.
        void passed(long number) throws IOException, InterruptedException;
    }

    private record Download(long number, FutureTask<Optional<Content>> content) {}

    /// Reads the newest head.
    CopyReader(ObjectStore store, Executor executor, CopiedStart start) throws IOException {
        this.store = store;
        this.executor = executor;
        this.start = start;
        Optional<CopyHead> newest = Optional.empty();
        for (long number = start.previous(start.end());
                newest.isEmpty() && number >= start.floor();
                number = start.previous(number)) {
            newest = download(number, false).flatMap(Content::head);
        }
        head = newest;
    }

    CopiedStart start() {
        return start;
    }

    /// The newest head that is intact; empty if there is none.
    Optional<CopyHead> head() {
        return head;
    }

    /// The damage of a start that has objects, but no intact head.
    Optional<String> whyNoHead() throws IOException {
        if (head.isPresent() || start.end() == start.floor()) {
            return Optional.empty();
        }
        CopiedStart present = start.listAgain(store);
        if (present.end() == present.floor()) {
            return Optional.empty();
        }
        if (!present.equals(start)) {
            throw changed();
        }
        return Optional.of("no object in " + start.place().url() + " has an intact head; all their batches are lost");
    }

    private IOException changed() {
        return new IOException(start.place().url() + " has changed while it was read; try again");
    }

    /// The first object that ends behind a position; [CopiedStart#end] if there is none.
    ///
    /// @param isUnknownBeyond what to assume of an object whose head is missing or damaged
    long firstBeyond(long position, boolean isUnknownBeyond) throws IOException {
        long low = start.floor();
        long high = start.end();
        while (low < high) {
            long middle = (low + high) >>> 1;
            Optional<CopyHead> found = download(middle, false).flatMap(Content::head);
            if (found.map(its -> its.end() > position).orElse(isUnknownBeyond)) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }

    /// Reads the objects from `first` to before `wantedEnd`.
    void read(long first, long wantedEnd, Visitor visitor) throws IOException, InterruptedException {
        // If the last wanted object is missing, the next one is read, so that the gap before it is reported.
        long end = Math.min(start.end(), start.next(Math.min(wantedEnd, start.end()) - 1) + 1);
        long expected = Math.max(first, start.floor());
        long next = start.next(expected);
        boolean isUnbroken = true;
        ArrayDeque<Download> downloads = new ArrayDeque<>();
        while (next < end || !downloads.isEmpty()) {
            for (; next < end && downloads.size() < READ_AHEAD; next = start.next(next + 1)) {
                downloads.add(begin(next));
            }
            Download download = downloads.remove();
            Optional<Content> content = StoreCalls.await(download.content);
            isUnbroken &= passMissing(expected, content.isPresent() ? download.number : download.number + 1, visitor);
            expected = download.number + 1;
            for (CopiedBatch batch : content.map(Content::batches).orElse(List.of())) {
                visitor.batch(batch);
            }
            for (String damage : content.map(Content::damages).orElse(List.of())) {
                visitor.damaged(start.place().object(download.number) + " is damaged: " + damage);
            }
            if (isUnbroken) {
                visitor.passed(expected);
            }
        }
    }

    /// Reports the objects of a range that the start has had, unless they were deleted on purpose.
    ///
    /// @return false if one of them may never have been uploaded, and so may still come
    private boolean passMissing(long first, long end, Visitor visitor) throws IOException {
        long confirmedEnd = Math.min(end, head.map(CopyHead::copied).orElse(0L) + 1);
        if (first < confirmedEnd) {
            // A running node may have deleted them, or stored them during the listing.
            CopiedStart present = start.listAgain(store);
            long from = Math.max(first, present.floor());
            if (present.next(from) < Math.min(confirmedEnd, present.end())) {
                throw changed();
            }
            if (from < confirmedEnd && from < present.end()) {
                long more = confirmedEnd - from - 1;
                visitor.damaged(start.place().object(from) + " is missing"
                        + (more > 0 ? ", and so are the next " + more + " objects" : ""));
            }
        }
        return first >= end || end <= confirmedEnd;
    }

    private Download begin(long number) {
        Download download = new Download(number, new FutureTask<>(() -> download(number, true)));
        executor.execute(download.content);
        return download;
    }

    /// @return empty if the object is gone
    private Optional<Content> download(long number, boolean withBatches) throws IOException {
        try (InputStream in = store.read(start.place().object(number), 0)) {
            return Optional.of(CopyFormat.read(in, start.place(), number, withBatches));
        } catch (NoSuchFileException _) {
            return Optional.empty();
        }
    }
}
