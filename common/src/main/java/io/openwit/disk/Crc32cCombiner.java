package io.openwit.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/// Computes the CRC32C of joined bytes from the checksums of their parts, without reading the bytes again.
///
/// A checksum is a polynomial over GF(2), with x⁰ in the highest bit. Appending n bytes multiplies it by x⁸ⁿ.
///
/// Source: zlib, `crc32_combine`.
public final class Crc32cCombiner {
    private static final int POLYNOMIAL = 0x82F63B78;
    private static final int X_TO_THE_8 = 1 << 23;

    /// The factor for 2ⁱ bytes is at index i.
    private static final int[] FACTORS = new int[Integer.SIZE];

    static {
        FACTORS[0] = X_TO_THE_8;
        for (int i = 1; i < FACTORS.length; i++) {
            FACTORS[i] = multiply(FACTORS[i - 1], FACTORS[i - 1]);
        }
    }

    private Crc32cCombiner() {}

    /// The checksum of these pieces, each from position to limit. Their positions stay.
    public static int of(ByteBuffer... pieces) {
        CRC32C crc = new CRC32C();
        for (ByteBuffer piece : pieces) {
            crc.update(piece.duplicate());
        }
        return (int) crc.getValue();
    }

    /// The checksum of the first bytes of a file.
    ///
    /// @param buffer memory that is used
    public static int of(DiskFile in, long bytes, ByteBuffer buffer) throws IOException {
        CRC32C crc = new CRC32C();
        update(crc, in, 0, bytes, buffer);
        return (int) crc.getValue();
    }

    /// Adds the bytes of a file from `from` up to `end` to a checksum.
    public static void update(CRC32C crc, DiskFile in, long from, long end, ByteBuffer buffer) throws IOException {
        for (long at = from; at < end; at += buffer.capacity()) {
            in.read(buffer.clear().limit((int) Math.min(buffer.capacity(), end - at)), at);
            crc.update(buffer.flip());
        }
    }

    /// The checksum of a first part followed by a second part.
    public static int join(int first, int second, int secondBytes) {
        int shifted = first;
        for (int bits = secondBytes; bits != 0; bits &= bits - 1) {
            shifted = multiply(shifted, FACTORS[Integer.numberOfTrailingZeros(bits)]);
        }
        return shifted ^ second;
    }

    /// The checksum of the second part alone: the inverse of [#join].
    public static int second(int first, int joined, int secondBytes) {
        return join(first, joined, secondBytes); // subtraction is addition in GF(2)
    }

    private static int multiply(int a, int b) {
        int product = 0;
        int term = b;
        for (int left = a; left != 0; left <<= 1) {
            product ^= term & (left >> 31);
            term = (term >>> 1) ^ (POLYNOMIAL & -(term & 1));
        }
        return product;
    }
}
