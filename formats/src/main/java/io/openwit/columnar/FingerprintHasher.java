package io.openwit.columnar;

import io.openwit.columnar.bytes.LittleEndian;
import io.openwit.columnar.bytes.Slice;
import io.openwit.model.FingerprintKey;

/// A keyed 128-bit hash, which is fed block by block. Its definition has version 1 and must not change.
///
/// A block has two words x and y. First they become the 128-bit product (x ^ k1) · (y ^ k2). Then a round folds the
/// product into the state, which has the two words a and b. For a given block and tweak t, the round is a bijection of
/// the state:
///
/// ```
/// a = (rotr(a ^ t, 8) + b) ^ (low product + y)
/// b = (rotl(b, 3) ^ a) + (high product ^ x)
/// ```
///
/// So two different states stay different after any block. A plain multiply-and-fold would lose everything before a
/// block whose product is zero; here such a block only adds itself. The products, which cost most, do not depend on
/// each other. Only a few cycles depend on the block before.
///
/// Two numbers are a block with the tweak 0. The tweak of a byte string is its tag and its length, so different
/// sequences of elements never have the same blocks and tweaks. A string of up to 8 bytes is a block with y = 0. A
/// string of up to 16 bytes is a block with its first and its last eight bytes. A longer string is cut into blocks of
/// 16 bytes; the last one overlaps the one before it if necessary. The same round folds them into two separate words,
/// which start with the values of the keys. These words then take the place of the product.
///
/// Design note: the two words must be mixed. Without that, swapping two bytes at a distance of 128 leaves the hash
/// unchanged for one key in 240, so a different text would count as a duplicate.
///
/// Source: the multiplication is from wyhash (Wang Yi), the round from Speck128 (Beaulieu et al.). The combination that
/// is safe for zero products is OpenWit's own.
public final class FingerprintHasher {
    private static final long C1 = 0x9E3779B97F4A7C15L;
    private static final long C2 = 0xC2B2AE3D27D4EB4FL;

    private static final int BLOCK_BYTES = 16;

    private final long startA;
    private final long startB;
    private final long k1;
    private final long k2;
    private long a;
    private long b;

    public FingerprintHasher(FingerprintKey key) {
        k1 = finish(key.high() + C1);
        k2 = finish(key.low() + C2);
        startA = finish(k1 ^ key.low());
        startB = finish(k2 ^ key.high());
        reset();
    }

    public void reset() {
        a = startA;
        b = startB;
    }

    /// Continues from a state that [#stateHigh] and [#stateLow] returned.
    public void resume(long stateHigh, long stateLow) {
        a = stateHigh;
        b = stateLow;
    }

    /// Writes the state to the `i`th of several fingerprints.
    public void save(long[] high, long[] low, int i) {
        high[i] = a;
        low[i] = b;
    }

    public long stateHigh() {
        return a;
    }

    public long stateLow() {
        return b;
    }

    public void add(long x, long y) {
        long p = x ^ k1;
        long q = y ^ k2;
        a = (Long.rotateRight(a, 8) + b) ^ (p * q + y);
        b = (Long.rotateLeft(b, 3) ^ a) + (Math.multiplyHigh(p, q) ^ x);
    }

    /// Adds a byte string. Its array must be readable up to 7 bytes after it.
    ///
    /// @param tag distinguishes this element from others, 0 to 2^31 - 1
    /// @return a keyed hash of the bytes alone, for a look-up in a table
    public int add(int tag, byte[] bytes, int from, int length) {
        long tweak = (long) tag << 32 | length;
        if (length > BLOCK_BYTES) {
            return addLong(tweak, bytes, from, length);
        }
        long x;
        long y;
        if (length > 8) {
            x = LittleEndian.getLong(bytes, from);
            y = LittleEndian.getLong(bytes, from + length - 8);
        } else {
            x = LittleEndian.getTail(bytes, from, length);
            y = 0;
        }
        long p = x ^ k1;
        long q = y ^ k2;
        long low = p * q;
        long high = Math.multiplyHigh(p, q);
        a = (Long.rotateRight(a ^ tweak, 8) + b) ^ (low + y);
        b = (Long.rotateLeft(b, 3) ^ a) + (high ^ x);
        return folded(low ^ high);
    }

    /// Adds the same two numbers to each of several fingerprints. Their states are in `high` and `low`.
    public void add(long x, long y, int count, long[] high, long[] low) {
        long p = x ^ k1;
        long q = y ^ k2;
        long product = p * q + y;
        long upper = Math.multiplyHigh(p, q) ^ x;
        for (int i = 0; i < count; i++) {
            long stateLow = low[i];
            long stateHigh = (Long.rotateRight(high[i], 8) + stateLow) ^ product;
            high[i] = stateHigh;
            low[i] = (Long.rotateLeft(stateLow, 3) ^ stateHigh) + upper;
        }
    }

    /// Adds the same string to each of several fingerprints. Their states are in `high` and `low`.
    ///
    /// @return the hash of the string
    public int add(int tag, byte[] bytes, int from, int length, int count, long[] high, long[] low) {
        int hash = terms(bytes, from, length);
        long one = termOne();
        long two = termTwo();
        for (int i = 0; i < count; i++) {
            addTerms(tag, length, one, two, high, low, i);
        }
        return hash;
    }

    /// Calculates the two words that a string adds to any state, [#termOne] and [#termTwo]. The open state is lost.
    ///
    /// @return the hash of the string
    int terms(byte[] bytes, int from, int length) {
        // The tweak cancels this state, so the round leaves only the terms.
        resume(length, 0);
        return add(0, bytes, from, length);
    }

    long termOne() {
        return a;
    }

    long termTwo() {
        return b - a;
    }

    /// Adds a string by its terms to the `i`th of several fingerprints.
    static void addTerms(int tag, int length, long one, long two, long[] high, long[] low, int i) {
        long stateLow = low[i];
        long stateHigh = (Long.rotateRight(high[i] ^ ((long) tag << 32 | length), 8) + stateLow) ^ one;
        high[i] = stateHigh;
        low[i] = (Long.rotateLeft(stateLow, 3) ^ stateHigh) + two;
    }

    /// Adds two numbers to each of several fingerprints. Their states are in `high` and `low`.
    public void add(long[] xs, long[] ys, int count, long[] high, long[] low) {
        long key = k1;
        long other = k2;
        for (int i = 0; i < count; i++) {
            long x = xs[i];
            long y = ys[i];
            long p = x ^ key;
            long q = y ^ other;
            long stateLow = low[i];
            long stateHigh = (Long.rotateRight(high[i], 8) + stateLow) ^ (p * q + y);
            high[i] = stateHigh;
            low[i] = (Long.rotateLeft(stateLow, 3) ^ stateHigh) + (Math.multiplyHigh(p, q) ^ x);
        }
    }

    /// Adds the same number and one of `ys` to each of several fingerprints. Their states are in `high` and `low`.
    ///
    /// @param areDoubles whether `ys` are the bits of doubles, which are added as [#canonical]
    public void add(long x, long[] ys, int from, boolean areDoubles, int count, long[] high, long[] low) {
        long p = x ^ k1;
        long other = k2;
        for (int i = 0; i < count; i++) {
            long y = areDoubles ? canonical(ys[from + i]) : ys[from + i];
            long q = y ^ other;
            long stateLow = low[i];
            long stateHigh = (Long.rotateRight(high[i], 8) + stateLow) ^ (p * q + y);
            high[i] = stateHigh;
            low[i] = (Long.rotateLeft(stateLow, 3) ^ stateHigh) + (Math.multiplyHigh(p, q) ^ x);
        }
    }

    /// Maps equal doubles to equal bits: all NaNs, and both zeros.
    public static long canonical(long doubleBits) {
        double value = Double.longBitsToDouble(doubleBits);
        return value == 0 ? 0 : Double.doubleToLongBits(value);
    }

    /// Adds a trace id and a span id to each of several fingerprints, as two blocks. If both are absent, nothing is
    /// added.
    ///
    /// @param tag second number of the span id's block
    /// @return index of the first pair, from `from` on, with an id of another length; or `end`
    public int addIds(
            int tag, byte[] bytes, long[] traces, long[] spans, int from, int end, long[] high, long[] low) {
        for (int i = from; i < end; i++) {
            long trace = traces[i];
            long span = spans[i];
            if (Slice.length(trace) == 16 && Slice.length(span) == 8) {
                resume(high[i], low[i]);
                add(LittleEndian.getLong(bytes, Slice.at(trace)), LittleEndian.getLong(bytes, Slice.at(trace) + 8));
                add(LittleEndian.getLong(bytes, Slice.at(span)), tag);
                high[i] = a;
                low[i] = b;
            } else if (Slice.length(trace) + Slice.length(span) != 0) {
                return i;
            }
        }
        return end;
    }

    /// Adds one string to each of several fingerprints. Their states are in `high` and `low`, from `first` to `end`.
    ///
    /// @param slices the strings in `bytes`; the one for the `i`th fingerprint is at `from + i`
    /// @param keys receives the dictionary keys of the strings
    public void add(
            int tag,
            byte[] bytes,
            long[] slices,
            int from,
            int first,
            int end,
            long[] high,
            long[] low,
            StringDictionaryLookupKeys keys) {
        int[] hashes = keys.hashes;
        long[] words = keys.words;
        long key = k1;
        long other = k2;
        // The loop repeats the code for a single string, because a call would keep its variables on the stack.
        for (int i = first; i < end; i++) {
            long slice = slices[from + i];
            int at = Slice.at(slice);
            int length = Slice.length(slice);
            long x;
            long y;
            if (length > 8) {
                x = LittleEndian.getLong(bytes, at);
                y = LittleEndian.getLong(bytes, at + length - 8);
            } else {
                x = LittleEndian.getTail(bytes, at, length);
                y = 0;
            }
            words[2 * i] = x;
            words[2 * i + 1] = y;
            long one;
            long two;
            if (length <= BLOCK_BYTES) {
                long product = (x ^ key) * (y ^ other);
                long upper = Math.multiplyHigh(x ^ key, y ^ other);
                hashes[i] = folded(product ^ upper);
                one = product + y;
                two = upper ^ x;
            } else {
                one = other;
                two = key;
                int last = at + length - BLOCK_BYTES;
                int block = at;
                while (true) {
                    x = LittleEndian.getLong(bytes, block);
                    y = LittleEndian.getLong(bytes, block + 8);
                    one = (Long.rotateRight(one, 8) + two) ^ ((x ^ key) * (y ^ other) + y);
                    two = (Long.rotateLeft(two, 3) ^ one) + (Math.multiplyHigh(x ^ key, y ^ other) ^ x);
                    if (block == last) {
                        break;
                    }
                    block = Math.min(block + BLOCK_BYTES, last);
                }
                hashes[i] = folded(one ^ two);
            }
            addTerms(tag, length, one, two, high, low, i);
        }
    }

    /// Folds the string into two separate words and then adds these. So several strings can be processed in parallel.
    private int addLong(long tweak, byte[] bytes, int from, int length) {
        long key = k1;
        long other = k2;
        long one = other;
        long two = key;
        int last = from + length - BLOCK_BYTES;
        for (int at = from; at < last; at += BLOCK_BYTES) {
            long x = LittleEndian.getLong(bytes, at);
            long y = LittleEndian.getLong(bytes, at + 8);
            long p = x ^ key;
            long q = y ^ other;
            one = (Long.rotateRight(one, 8) + two) ^ (p * q + y);
            two = (Long.rotateLeft(two, 3) ^ one) + (Math.multiplyHigh(p, q) ^ x);
        }
        long x = LittleEndian.getLong(bytes, last);
        long y = LittleEndian.getLong(bytes, last + 8);
        long p = x ^ key;
        long q = y ^ other;
        one = (Long.rotateRight(one, 8) + two) ^ (p * q + y);
        two = (Long.rotateLeft(two, 3) ^ one) + (Math.multiplyHigh(p, q) ^ x);
        a = (Long.rotateRight(a ^ tweak, 8) + b) ^ one;
        b = (Long.rotateLeft(b, 3) ^ a) + two;
        return folded(one ^ two);
    }

    private static int folded(long hash) {
        return (int) (hash ^ hash >>> 32);
    }

    /// Converts several states to fingerprints, in place.
    public void finish(long[] high, long[] low, int count) {
        long key = k2;
        for (int i = 0; i < count; i++) {
            long stateHigh = high[i];
            long stateLow = low[i];
            high[i] = high(stateHigh, stateLow);
            low[i] = low(stateHigh, stateLow, key);
        }
    }

    /// Upper word of the fingerprint of everything that was added.
    public long high() {
        return high(a, b);
    }

    /// Lower word of the fingerprint of everything that was added.
    public long low() {
        return low(a, b, k2);
    }

    private static long high(long a, long b) {
        return finish(a + Long.rotateLeft(b, 17) * C1);
    }

    private static long low(long a, long b, long key) {
        return finish(b ^ finish(a ^ key));
    }

    /// Source: the 64-bit finalizer of MurmurHash3.
    static long finish(long x) {
        x = (x ^ x >>> 33) * 0xff51afd7ed558ccdL;
        x = (x ^ x >>> 33) * 0xc4ceb9fe1a85ec53L;
        return x ^ x >>> 33;
    }
}
