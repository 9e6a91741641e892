package io.openwit.node;

import io.openwit.base.process.CommandException;
import io.openwit.door.kafka.KafkaStatus;
import java.util.Optional;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Reads Kafka while the node takes work. A node that drains leaves its consumer group, so that others read its
/// partitions. Thread-safe.
final class KafkaDoor {
    private static final Logger LOG = Logger.getLogger(KafkaDoor.class.getName());

    /// Joins the consumer group.
    @FunctionalInterface
    interface Opening {
        KafkaComponent open() throws CommandException;
    }

    private final Opening opening;

    /// Null while the node drains. Guarded by `this`.
    private @Nullable KafkaComponent reader;

    /// Guarded by `this`.
    private boolean stopped;

    /// @throws CommandException the configuration has a mistake
    KafkaDoor(Opening opening, boolean drains) throws CommandException {
        this.opening = opening;
        reader = drains ? null : opening.open();
    }

    synchronized void drain(boolean wanted) {
        KafkaComponent open = reader;
        if (wanted && open != null) {
            reader = null;
            open.stop();
        } else if (!wanted && open == null && !stopped) {
            try {
                reader = opening.open();
            } catch (CommandException e) {
                LOG.log(Level.SEVERE, "Kafka is not read again until the node is restarted", e);
            }
        }
    }

    /// Empty while the node drains.
    synchronized Optional<KafkaStatus> status() {
        return Optional.ofNullable(reader).map(KafkaComponent::status);
    }

    synchronized void stop() {
        stopped = true;
        drain(true);
    }
}
