package io.openwit.gzip;

import com.fulcrumgenomics.jlibdeflate.DecompressionResult;
import com.fulcrumgenomics.jlibdeflate.LibdeflateCompressor;
import com.fulcrumgenomics.jlibdeflate.LibdeflateDecompressor;
import com.fulcrumgenomics.jlibdeflate.LibdeflateException;
import io.openwit.model.FailureText;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.logging.Logger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The native library libdeflate, which compresses and decompresses gzip from one array into another. The first use of
/// this class loads it, and logs whether that has worked. Thread-safe.
///
/// Design note: the library is bundled, because the operator would have to install the system's, and a foreign call on
/// arrays holds up every safepoint. If it fails to decompress a body, the strict stream reads the body again, and
/// decides on the answer.
public final class Libdeflate {
    private static final Logger LOG = Logger.getLogger(Libdeflate.class.getName());

    /// Header and trailer of a member. Source: RFC 1952.
    private static final int FRAME_BYTES = 18;

    /// Two bits become 258 bytes at most. Source: RFC 1951, section 3.2.5.
    private static final int MAX_RATIO = 1032;

    /// The name under which jlibdeflate unpacks its library in the temporary directory.
    private static final Pattern UNPACKED = Pattern.compile("jlibdeflate-\\d+\\.so");

    private static final boolean LOADED = load();

    private Libdeflate() {}

    /// Loads the library, so that the first request does not wait for that.
    public static void prepare() {
        // The call has initialised the class.
    }

    /// False on a platform that the jar has no library for, or if no temporary directory can run native code.
    public static boolean isLoaded() {
        return LOADED;
    }

    /// The length of the content, as the trailer of the last member claims it; 0 if the body cannot be that long.
    public static int neededBytes(byte[] packed, int length) {
        int claimed = length <= FRAME_BYTES
                ? 0
                : ByteBuffer.wrap(packed).order(ByteOrder.LITTLE_ENDIAN).getInt(length - Integer.BYTES);
        return claimed > 0 && claimed <= (long) MAX_RATIO * length ? claimed : 0;
    }

    /// Accepts only a body of exactly one member whose checksum and length match.
    ///
    /// @return the length of the content; 0 if the body is not accepted, or its content needs more room
    public static int gunzip(byte[] packed, int length, byte[] out, int offset, int room) {
        try (LibdeflateDecompressor library = new LibdeflateDecompressor()) {
            DecompressionResult result = library.gzipDecompressEx(packed, 0, length, out, offset, room);
            return result.inputBytesConsumed() == length ? result.outputBytesProduced() : 0;
        } catch (LibdeflateException e) {
            return 0;
        }
    }

    /// Compresses at the fastest level.
    ///
    /// @return the length of the member at the beginning of `out`; negative if it does not fit
    public static int gzip(byte[] content, int offset, int length, byte[] out) {
        try (LibdeflateCompressor library = new LibdeflateCompressor(1)) {
            return library.gzipCompress(content, offset, length, out, 0, out.length);
        }
    }

    private static boolean load() {
        try {
            new LibdeflateDecompressor().close();
            LOG.info("gzip: library=libdeflate");
            return true;
        } catch (LinkageError e) {
            LOG.warning("gzip: library=zlib, which is slower, because libdeflate cannot be loaded: " + e.getMessage());
            removeUnpacked(String.valueOf(e.getMessage()));
            return false;
        }
    }

    /// jlibdeflate deletes its file only if it could load it, so each start would leave one behind.
    private static void removeUnpacked(String failure) {
        Matcher name = UNPACKED.matcher(failure);
        try {
            if (name.find()) {
                Files.deleteIfExists(Path.of(System.getProperty("java.io.tmpdir"), name.group()));
            }
        } catch (IOException e) {
            LOG.warning("the unpacked libdeflate cannot be deleted: " + FailureText.of(e));
        }
    }
}
