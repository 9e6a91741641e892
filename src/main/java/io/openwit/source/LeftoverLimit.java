package io.openwit.source;

import io.netty.channel.Channel;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.logging.Logger;

/// Limits the [Leftovers] of all connections of one event loop. Beyond the limit it closes the connections that have
/// been silent for the longest time, and their clients retry. Only that loop uses it.
public final class LeftoverLimit {
    /// For all loops of a door: about a thousand whole records or frames. `MemoryPlan` counts it among the buffers.
    public static final int DOOR_BYTES = 16 << 20;

    private static final Logger LOG = Logger.getLogger(LeftoverLimit.class.getName());

    private final String source;
    private final int maxBytes;

    /// In the order of their last reads.
    private final SequencedMap<Holder, Integer> holders = new LinkedHashMap<>();

    private long heldBytes;
    private boolean hasWarned;

    /// A connection that may keep leftovers.
    public interface Holder {
        Channel channel();

        void close();
    }

    /// @param source the label of the door in metrics
    /// @param loops the number of loops that share [#DOOR_BYTES]
    public LeftoverLimit(String source, int loops) {
        this.source = source;
        maxBytes = DOOR_BYTES / loops;
    }

    /// Notes what a connection keeps after its reads.
    public void hold(Holder connection, int bytes) {
        release(connection);
        if (bytes == 0 || !connection.channel().isOpen()) {
            return;
        }
        holders.put(connection, bytes);
        heldBytes += bytes;
        while (heldBytes > maxBytes) {
            Holder silent = holders.firstEntry().getKey();
            release(silent);
            silent.close();
            if (!hasWarned) {
                hasWarned = true;
                LOG.warning("too many connections stall within a TLS record or an HTTP/2 frame, so the oldest ones are"
                        + " closed: source=" + source);
            }
        }
    }

    public void release(Holder connection) {
        Integer bytes = holders.isEmpty() ? null : holders.remove(connection);
        if (bytes != null) {
            heldBytes -= bytes;
        }
    }
}
