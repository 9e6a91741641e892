package io.openwit.encoding;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.openwit.columnar.bytes.Bytes;
import java.util.Arrays;

/// Reads and rewrites the sampling threshold in a span's tracestate, such as `ot=th:c;rv:d29d6a7215ced0,vendor=x`.
///
/// A sampler keeps a span if its randomness, a number of 56 bits, is at least the threshold. So `th:c` says that the
/// span stands for 4. The randomness is `rv`, or else the end of the trace id. No method creates an object.
///
/// OpenWit's own member, as in `openwit=th:c`, has the threshold that the hash of the trace id has passed.
///
/// Source: OpenTelemetry specification, "TraceState: Probability Sampling" and "TraceState Handling"; W3C Trace
/// Context, "tracestate Header".
public final class SamplingThreshold {
    /// Thresholds and randomness are below this number.
    public static final long RANDOM_VALUES = 1L << 56;

    /// Stands for a value that is missing or invalid.
    public static final long NONE = -1;

    private static final int DIGITS = 14;
    private static final int MAX_MEMBERS = 32;
    private static final int MAX_VALUE_BYTES = 256;

    private static final byte[] OT = "ot=".getBytes(US_ASCII);
    private static final byte[] OWN = "openwit=".getBytes(US_ASCII);
    private static final byte[] TH = "th:".getBytes(US_ASCII);
    private static final byte[] RV = "rv:".getBytes(US_ASCII);

    private SamplingThreshold() {}

    /// The threshold in the tracestate from `from` to before `end`, or [#NONE].
    public static long of(byte[] state, int from, int end) {
        return valueOf(OT, TH, 1, state, from, end);
    }

    /// The explicit randomness in a tracestate, or [#NONE].
    public static long randomnessOf(byte[] state, int from, int end) {
        return valueOf(OT, RV, DIGITS, state, from, end);
    }

    /// The threshold in OpenWit's own member, or [#NONE].
    public static long ofHash(byte[] state, int from, int end) {
        return valueOf(OWN, TH, 1, state, from, end);
    }

    /// How many spans one span with this threshold stands for; 1 for [#NONE].
    public static double adjustedCount(long threshold) {
        return threshold == NONE ? 1 : (double) RANDOM_VALUES / (RANDOM_VALUES - threshold);
    }

    /// Appends a tracestate with another threshold. The member `ot` comes first, because it has changed. Its other
    /// sub-keys stay, and so do the other members, up to the limit of 32. If `ot` would exceed its limit of 256 bytes,
    /// it gets no threshold, because the former one is false.
    ///
    /// @param randomness replaces `rv`, unless it is [#NONE]
    /// @param ofHash replaces OpenWit's own member, unless it is [#NONE]
    public static void write(byte[] state, int from, int end, long threshold, long randomness, long ofHash, Bytes out) {
        out.put(OT, 0, OT.length);
        int value = out.size();
        int ot = find(OT, ',', state, from, end);
        int otEnd = ot < 0 ? ot : endOfItem(',', state, ot, end);
        for (int at = ot; at < otEnd; at = next(';', state, at, otEnd) + 1) {
            int length = next(';', state, at, otEnd) - at;
            int key = afterBlanks(state, at, otEnd);
            boolean isReplaced = begins(TH, state, key, otEnd) || (randomness != NONE && begins(RV, state, key, otEnd));
            if (length > 0 && !isReplaced) {
                out.put(state, at, length);
                out.put((byte) ';');
            }
        }
        int others = out.size();
        if (randomness != NONE) {
            put(RV, randomness, DIGITS, out);
            out.put((byte) ';');
        }
        putThreshold(threshold, out);
        if (out.size() - value > MAX_VALUE_BYTES) {
            out.truncate(others - 1);
        }
        if (ofHash != NONE) {
            out.put((byte) ',');
            out.put(OWN, 0, OWN.length);
            putThreshold(ofHash, out);
        }
        writeOtherMembers(state, from, end, ofHash != NONE, out);
    }

    private static void writeOtherMembers(byte[] state, int from, int end, boolean hasOwn, Bytes out) {
        int members = hasOwn ? 2 : 1;
        for (int at = from; at < end && members < MAX_MEMBERS; at = next(',', state, at, end) + 1) {
            int first = afterBlanks(state, at, end);
            int length = endOfItem(',', state, first, end) - first;
            if (length > 0 && !begins(OT, state, first, end) && !(hasOwn && begins(OWN, state, first, end))) {
                out.put((byte) ',');
                out.put(state, first, length);
                members++;
            }
        }
    }

    private static void putThreshold(long threshold, Bytes out) {
        put(TH, threshold, Math.max(1, DIGITS - Long.numberOfTrailingZeros(threshold) / 4), out);
    }

    private static void put(byte[] key, long value, int digits, Bytes out) {
        out.put(key, 0, key.length);
        for (int i = 1; i <= digits; i++) {
            out.put((byte) Character.forDigit((int) (value >>> 4 * (DIGITS - i)) & 0xF, 16));
        }
    }

    /// The hex digits of a sub-key of a member, extended with trailing zeros.
    private static long valueOf(byte[] member, byte[] key, int minDigits, byte[] state, int from, int end) {
        int keys = find(member, ',', state, from, end);
        int keysEnd = keys < 0 ? keys : endOfItem(',', state, keys, end);
        int first = find(key, ';', state, keys, keysEnd);
        int digits = first < 0 ? 0 : next(';', state, first, keysEnd) - first;
        if (digits < minDigits || digits > DIGITS) {
            return NONE;
        }
        long value = 0;
        for (int at = first; at < first + digits; at++) {
            value = value << 4 | HexDigits.valueOf(state[at]);
        }
        return value < 0 ? NONE : value << 4 * (DIGITS - digits);
    }

    /// Where the value of the first item with this key begins in a list, or -1.
    private static int find(byte[] key, char separator, byte[] list, int from, int end) {
        for (int at = from; at < end; at = next(separator, list, at, end) + 1) {
            int first = afterBlanks(list, at, end);
            if (begins(key, list, first, end)) {
                return first + key.length;
            }
        }
        return -1;
    }

    private static boolean begins(byte[] key, byte[] list, int at, int end) {
        return Arrays.equals(list, at, Math.min(at + key.length, end), key, 0, key.length);
    }

    /// The end of an item without its trailing blanks.
    private static int endOfItem(char separator, byte[] list, int from, int end) {
        int at = next(separator, list, from, end);
        while (at > from && isBlank(list[at - 1])) {
            at--;
        }
        return at;
    }

    private static int next(char separator, byte[] list, int from, int end) {
        int at = from;
        while (at < end && list[at] != separator) {
            at++;
        }
        return at;
    }

    private static int afterBlanks(byte[] list, int from, int end) {
        int at = from;
        while (at < end && isBlank(list[at])) {
            at++;
        }
        return at;
    }

    private static boolean isBlank(byte character) {
        return character == ' ' || character == '\t';
    }
}
