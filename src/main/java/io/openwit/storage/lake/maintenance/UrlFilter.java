package io.openwit.storage.lake.maintenance;

import io.openwit.base.objects.ObjectUrl;
import java.util.BitSet;
import java.util.stream.IntStream;

/// A Bloom filter of 4 MiB. With five million objects it errs for one in twenty others, and with another seed for
/// other ones. Not thread-safe.
final class UrlFilter {
    private static final int BITS = 1 << 25;
    private static final int HASHES = 3;

    /// 2^64 divided by the golden ratio.
    private static final long MIXER = 0x9e3779b97f4a7c15L;

    private final BitSet bits = new BitSet(BITS);
    private final long seed;

    UrlFilter(long seed) {
        this.seed = seed;
    }

    void add(ObjectUrl url) {
        placesOf(url).forEach(bits::set);
    }

    /// True for each object that was added.
    boolean mayHave(ObjectUrl url) {
        return placesOf(url).allMatch(bits::get);
    }

    private IntStream placesOf(ObjectUrl url) {
        String text = url.toString();
        long hash = seed;
        for (int i = 0; i < text.length(); i++) {
            hash = (hash ^ text.charAt(i)) * MIXER;
            hash ^= hash >>> Integer.SIZE;
        }
        int first = (int) hash;
        int stride = (int) (hash >>> Integer.SIZE) | 1;
        return IntStream.range(0, HASHES).map(i -> (first + i * stride) & (BITS - 1));
    }
}
