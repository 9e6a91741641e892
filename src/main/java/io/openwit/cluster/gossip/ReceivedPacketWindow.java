package io.openwit.cluster.gossip;

/// Remembers which packets of one run were received.
///
/// Source: RFC 4303, "Sequence Number Verification", with a window of 64 packets.
final class ReceivedPacketWindow {
    private static final int WINDOW = Long.SIZE;

    private long highest = -1;

    /// Bit n stands for the packet `highest - n`.
    private long seen;

    private long heardNanos;

    /// Whether this packet is the first with its number. A packet that is more than 64 behind the newest counts as
    /// repeated.
    ///
    /// @param number not negative
    /// @param nowNanos of the monotonic clock
    boolean isNew(long number, long nowNanos) {
        if (number > highest) {
            long ahead = number - highest;
            seen = ahead >= WINDOW ? 1 : seen << ahead | 1;
            highest = number;
            heardNanos = nowNanos;
            return true;
        }
        long behind = highest - number;
        if (number < 0 || behind >= WINDOW || (seen & 1L << behind) != 0) {
            return false;
        }
        seen |= 1L << behind;
        heardNanos = nowNanos;
        return true;
    }

    /// When the last new packet arrived, by the monotonic clock.
    long heardNanos() {
        return heardNanos;
    }
}
