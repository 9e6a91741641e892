package io.openwit.source;

import com.fulcrumgenomics.jlibdeflate.LibdeflateDecompressor;
import com.fulcrumgenomics.jlibdeflate.LibdeflateException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.logging.Logger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// The native library libdeflate, which decompresses gzip from one array into another. The first use of this class
/// loads it, and logs whether that has worked. Thread-safe.
public final class Libdeflate {
    private static final Logger LOG = Logger.getLogger(Libdeflate.class.getName());

    /// The name under which jlibdeflate unpacks its library in the temporary directory.
    private static final Pattern UNPACKED = Pattern.compile("jlibdeflate-\\d+\\.so");

    private static final boolean LOADED = load();

    private Libdeflate() {}

    /// Loads the library, so that the first request does not wait for that.
    public static void prepare() {
        // The call has initialised the class.
    }

    /// False on a platform that the jar has no library for, or if the temporary directory is read-only or `noexec`.
    static boolean isLoaded() {
        return LOADED;
    }

    /// Decompresses a body of one member into `out`, and checks its checksum and length.
    ///
    /// @return false unless the body is one valid member of exactly `count` bytes; that range of `out` is undefined then
    static boolean gunzip(byte[] packed, int length, byte[] out, int offset, int count) {
        try (LibdeflateDecompressor library = new LibdeflateDecompressor()) {
            var result = library.gzipDecompressEx(packed, 0, length, out, offset, count);
            return result.inputBytesConsumed() == length && result.outputBytesProduced() == count;
        } catch (LibdeflateException e) {
            return false;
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
            LOG.warning("the unpacked libdeflate cannot be deleted: " + e);
        }
    }
}
