package io.openwit.otlp.generate;

/// Random numbers that depend only on a seed and a row's number. Not thread-safe.
///
/// Source: SplitMix64 by Sebastiano Vigna.
public final class RowRandom {
    private static final long GOLDEN = 0x9E3779B97F4A7C15L;

    private final long seed;
    private long state;

    RowRandom(long seed) {
        this.seed = mix(seed);
    }

    /// Starts the numbers of a row.
    void row(long row) {
        state = numberOf(row);
    }

    /// One number for `row`. It does not depend on the numbers that were drawn before.
    long numberOf(long row) {
        return mix(seed + row * GOLDEN);
    }

    long next() {
        state += GOLDEN;
        return mix(state);
    }

    /// @return 0 to `bound - 1`
    int below(int bound) {
        return (int) ((next() >>> 33) * bound >>> 31);
    }

    /// Draws a few values often and many seldom, by squaring the uniform number.
    int skewedBelow(int bound) {
        long uniform = next() >>> 33;
        return (int) ((uniform * uniform >>> 31) * bound >>> 31);
    }

    /// Draws every order of magnitude equally often, so that most numbers are small, like durations and counts.
    ///
    /// @param bits 1 to 31
    /// @return 0 to `2^bits - 1`
    int logUniform(int bits) {
        int length = 1 + below(bits);
        return (int) (next() >>> Long.SIZE - length);
    }

    public static long mix(long value) {
        long z = (value ^ value >>> 30) * 0xBF58476D1CE4E5B9L;
        z = (z ^ z >>> 27) * 0x94D049BB133111EBL;
        return z ^ z >>> 31;
    }
}
