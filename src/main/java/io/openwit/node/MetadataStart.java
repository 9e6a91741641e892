package io.openwit.node;

import io.openwit.process.CommandException;
import java.io.IOException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Starts the metadata component in the background, because an embedded Postgres takes seconds. Storage is opened
/// meanwhile.
final class MetadataStart {
    private static final Logger LOG = Logger.getLogger(MetadataStart.class.getName());

    private final FutureTask<MetadataComponent> starting;

    private MetadataStart(FutureTask<MetadataComponent> starting) {
        this.starting = starting;
    }

    static MetadataStart begin(Wiring wiring) throws IOException {
        boolean hasWal = IngestComponent.hasWal(wiring);
        FutureTask<MetadataComponent> starting = new FutureTask<>(() -> MetadataComponent.start(wiring, hasWal));
        Thread.ofPlatform().name("metadata-start").daemon(true).start(starting);
        return new MetadataStart(starting);
    }

    /// The started component.
    ///
    /// @throws CommandException it does not start; the message says why
    MetadataComponent await() throws CommandException, InterruptedException {
        try {
            return starting.get();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof CommandException known) {
                throw known;
            }
            throw new IllegalStateException("the metadata component does not start", e.getCause());
        }
    }

    void stop() throws IOException {
        try {
            await().stop();
        } catch (CommandException e) {
            LOG.log(Level.FINE, "the metadata component did not start, so there is nothing to stop", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
