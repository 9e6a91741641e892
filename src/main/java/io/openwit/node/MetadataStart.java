package io.openwit.node;

import io.openwit.process.CommandException;
import java.io.IOException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Starts the metadata part in the background, because an embedded Postgres takes seconds. Storage is opened meanwhile.
final class MetadataStart {
    private static final Logger LOG = Logger.getLogger(MetadataStart.class.getName());

    private final FutureTask<MetadataPart> starting;

    private MetadataStart(FutureTask<MetadataPart> starting) {
        this.starting = starting;
    }

    static MetadataStart begin(Wiring wiring) throws IOException {
        boolean hasLog = IngestPart.hasLog(wiring);
        FutureTask<MetadataPart> starting = new FutureTask<>(() -> MetadataPart.start(wiring, hasLog));
        Thread.ofPlatform().name("metadata-start").daemon(true).start(starting);
        return new MetadataStart(starting);
    }

    /// The started part.
    ///
    /// @throws CommandException it does not start; the message says why
    MetadataPart await() throws CommandException, InterruptedException {
        try {
            return starting.get();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof CommandException known) {
                throw known;
            }
            throw new IllegalStateException("the metadata part does not start", e.getCause());
        }
    }

    void stop() throws IOException {
        try {
            await().stop();
        } catch (CommandException e) {
            LOG.log(Level.FINE, "the metadata part did not start, so there is nothing to stop", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
