package io.openwit.storage.sql;

import io.openwit.storage.files.TaskResult;
import java.io.IOException;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadFactory;

/// Runs each query on a new thread with a large stack. Thread-safe.
///
/// The engine plans a query on the calling thread, by native recursion, and an overflow of that stack ends the process
/// without a message. A plan can be much deeper than its statement, because the engine makes one chain of operators
/// from the steps in `with`, from grouping sets, or from `in` lists. The 1 MiB of an ordinary thread, or of the carrier
/// of a virtual thread, is too little for that.
final class QueryThreads {
    /// Twenty times the need of the deepest known plan within the limits of a statement. Only the pages that a query
    /// touches take memory.
    private static final long STACK_BYTES = 64L << 20;

    private final ThreadFactory threads;

    QueryThreads(Thread.Builder.OfPlatform threads) {
        this.threads = threads.name("storage-query-", 0).daemon().stackSize(STACK_BYTES).factory();
    }

    /// Returns when the query has ended, and throws what it has thrown. An interrupt is passed on to the query.
    <T> T run(Callable<T> query) throws QueryFailedException, IOException {
        FutureTask<T> task = new FutureTask<>(query);
        Thread thread = threads.newThread(task);
        thread.start();
        awaitEnd(thread);
        return TaskResult.await(task, QueryFailedException.class);
    }

    /// Waits even after an interrupt, because the query uses the caller's slot and sink until it ends.
    private static void awaitEnd(Thread thread) {
        boolean isInterrupted = false;
        while (thread.isAlive()) {
            try {
                thread.join();
            } catch (InterruptedException e) {
                isInterrupted = true;
                thread.interrupt();
            }
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
