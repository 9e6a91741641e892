package io.openwit.otlp.wire;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.openwit.columnar.bytes.Bytes;
import java.util.stream.LongStream;

/// Writes numbers as decimal text, like `Long.toString` and `Double.toString` but without allocation. Not thread-safe.
public final class Decimals {
    private static final byte[] LEAST_LONG = Long.toString(Long.MIN_VALUE).getBytes(US_ASCII);

    /// Between these limits, `Double.toString` writes no exponent.
    private static final double LEAST_PLAIN = 1e-3;

    private static final double LEAST_SCIENTIFIC = 1e7;

    private static final double FRACTION_SCALE = 1e6;

    private static final int FRACTION_BITS = 52;
    private static final long IMPLICIT_BIT = 1L << FRACTION_BITS;
    private static final long[] POWERS_OF_FIVE = LongStream.iterate(1, power -> 5 * power).limit(20).toArray();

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
            } else {
                shortest(value < 0, size, text);
            }
            return;
        }
        scientific.setLength(0);
        scientific.append(value);
        for (int i = 0; i < scientific.length(); i++) {
            text.put((byte) scientific.charAt(i));
        }
    }

    /// Writes the shortest decimal that parses to the same double; of two such decimals, the nearer one.
    ///
    /// The double is c · 2^q. It is scaled by the least power of ten that makes the distance to its neighbours at least
    /// 1. At most one multiple of ten then rounds to the double, and if none does, one of the two nearest integers.
    ///
    /// Source: Giulietti, "The Schubfach way to render doubles". In this range the products are exact in 128 bits, so
    /// its table of approximations is not needed.
    ///
    /// @param size from [#LEAST_PLAIN] to before [#LEAST_SCIENTIFIC], with more than six decimal places
    private static void shortest(boolean negative, double size, Bytes text) {
        long c = (Double.doubleToRawLongBits(size) & (IMPLICIT_BIT - 1)) | IMPLICIT_BIT;
        int minusQ = FRACTION_BITS - Math.getExponent(size);
        // 1233 / 2^12 is about log10(2).
        int places = ((minusQ * 1233) >>> 12) + 1;
        // All three have two binary places. Neither limit is ever an integer, so it does not matter to which
        // neighbour it would round. Below a power of two the distance is half as large.
        long scaled = scaled(4 * c, places, minusQ);
        long least = scaled(4 * c - (c == IMPLICIT_BIT ? 1 : 2), places, minusQ);
        long most = scaled(4 * c + 2, places, minusQ);

        long below = scaled >>> 2;
        long tens = below / 10 * 10;
        long digits;
        if (4 * tens >= least) {
            digits = tens;
        } else if (4 * (tens + 10) <= most) {
            digits = tens + 10;
        } else {
            long rest = scaled & 3;
            boolean isNearerAbove = rest > 2 || (rest == 2 && (below & 1) != 0);
            digits = isNearerAbove || 4 * below < least ? below + 1 : below;
        }
        withPoint(negative, (long) size, digits, places, text);
    }

    /// The product of `value` and 10^`places`, divided by 2^`shift`. Its lowest bit is set if there is a remainder.
    private static long scaled(long value, int places, int shift) {
        long low = value * POWERS_OF_FIVE[places];
        long high = Math.multiplyHigh(value, POWERS_OF_FIVE[places]);
        int right = shift - places;
        int left = Long.SIZE - right;
        return (high << left) | (low >>> right) | ((low << left) == 0 ? 0 : 1);
    }

    /// Writes `digits` / 10^`places` without trailing zeros.
    ///
    /// @param whole the part before the point; 0 if there are more than 16 places
    /// @param digits no multiple of 10^`places`
    /// @param places 9 to 19
    private static void withPoint(boolean negative, long whole, long digits, int places, Bytes text) {
        if (negative) {
            text.put((byte) '-');
        }
        putNatural(whole, text);
        text.put((byte) '.');
        long fraction = digits - ((whole * POWERS_OF_FIVE[places]) << places);
        long upper = fraction / WORD;
        if (places > 2 * WORD_DIGITS) {
            putDigits(upper / WORD, places - 2 * WORD_DIGITS, text);
        }
        putDigits(upper % WORD, Math.min(places - WORD_DIGITS, WORD_DIGITS), text);
        putDigits(fraction - upper * WORD, WORD_DIGITS, text);
        while (text.array()[text.size() - 1] == '0') {
            text.truncate(text.size() - 1);
        }
    }

    /// Writes a number with leading zeros, in 1 to 8 digits.
    private static void putDigits(long value, int count, Bytes text) {
        text.putWord((digits((int) value) | ZEROS) >>> 8 * (WORD_DIGITS - count), count);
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
