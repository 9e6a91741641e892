package io.openwit.otlp.wire;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.openwit.columnar.bytes.Bytes;

/// Writes numbers as decimal text, like `Long.toString` and `Double.toString` but without allocation. Not thread-safe.
public final class Decimals {
    private static final byte[] LEAST_LONG = Long.toString(Long.MIN_VALUE).getBytes(US_ASCII);

    /// Between these limits, `Double.toString` writes no exponent.
    private static final double LEAST_PLAIN = 1e-3;

    private static final double LEAST_SCIENTIFIC = 1e7;

    private static final double FRACTION_SCALE = 1e6;

    private static final int WORD_DIGITS = 8;
    private static final long WORD = 100_000_000;
    private static final long ZEROS = 0x3030303030303030L;

    private final StringBuilder scientific = new StringBuilder(32);

    public void put(long value, Bytes text) {
        if (value == Long.MIN_VALUE) {
            text.put(LEAST_LONG, 0, LEAST_LONG.length);
            return;
        }
        if (value < 0) {
            text.put((byte) '-');
        }
        putNatural(Math.abs(value), text);
    }

    private static void putNatural(long value, Bytes text) {
        if (value < WORD) {
            long digits = digits((int) value);
            // Sets a bit in the last digit, so that the digit is written even if it is 0.
            int zeros = Long.numberOfTrailingZeros(digits | 1L << 56) >>> 3;
            text.putWord((digits | ZEROS) >>> 8 * zeros, WORD_DIGITS - zeros);
            return;
        }
        long upper = value / WORD;
        putNatural(upper, text);
        text.putWord(digits((int) (value - upper * WORD)) | ZEROS, WORD_DIGITS);
    }

    /// The eight decimal digits of a number. Each byte holds one digit, 0 to 9; the lowest byte holds the first one.
    ///
    /// The number is split into two halves of four digits, these into pairs, and the pairs into digits, all within one
    /// word. Multiplication replaces division: 5243 / 2^19 is about 1/100, and 103 / 2^10 is about 1/10.
    private static long digits(int value) {
        long fours = value / 10_000 | (long) (value % 10_000) << 32;
        long hundreds = fours * 5243 >>> 19 & 0x7F_0000_007FL;
        long twos = hundreds | fours - hundreds * 100 << 16;
        long tens = twos * 103 >>> 10 & 0x000F_000F_000F_000FL;
        return tens | twos - tens * 10 << 8;
    }

    /// @param value any double
    public void put(double value, Bytes text) {
        double size = Math.abs(value);
        if (size >= LEAST_PLAIN && size < LEAST_SCIENTIFIC) {
            // A decimal of up to 15 digits that parses to this double is the shortest one, so `Double.toString` writes
            // the same.
            long millionths = Math.round(size * FRACTION_SCALE);
            if (millionths / FRACTION_SCALE == size) {
                plain(value < 0, millionths, text);
                return;
            }
        }
        scientific.setLength(0);
        scientific.append(value);
        for (int i = 0; i < scientific.length(); i++) {
            text.put((byte) scientific.charAt(i));
        }
    }

    private void plain(boolean negative, long millionths, Bytes text) {
        if (negative) {
            text.put((byte) '-');
        }
        long whole = millionths / (long) FRACTION_SCALE;
        int fraction = (int) (millionths - whole * (long) FRACTION_SCALE);
        putNatural(whole, text);
        // The first two of the eight digits are always zero. The decimal point takes the place of the second one.
        long digits = digits(fraction) >>> 16;
        int count = Math.max(1, Long.SIZE + 7 - Long.numberOfLeadingZeros(digits) >>> 3);
        text.putWord((digits | ZEROS) << 8 | '.', count + 1);
    }
}
