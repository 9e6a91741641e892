package io.openwit.storage.lake.scan;

import io.openwit.base.disk.DamagedFileException;
import io.openwit.base.disk.Disk;
import io.openwit.base.disk.DiskFile;
import io.openwit.base.objects.ObjectStore;
import io.openwit.storage.parquet.FileChecksums;
import io.openwit.storage.parquet.ParquetFooter;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.function.BooleanSupplier;

/// Copies a file of the lake to the disk, and verifies the copy.
final class Download {
    private static final int BUFFER_BYTES = 64 << 10;

    private Download() {}

    /// @param isWanted asked between two reads; the download fails when it says no
    /// @throws BrokenFileException the object is missing, or is not what the table says
    static void run(ObjectStore objects, ScanFile file, Disk disk, Path copy, BooleanSupplier isWanted)
            throws IOException {
        try (DiskFile out = disk.create(copy)) {
            try (InputStream in = objects.read(file.url(), 0)) {
                copy(in, out, file, isWanted);
            } catch (NoSuchFileException e) {
                throw new BrokenFileException(file.url(), file.url() + " is missing", e);
            }
        } catch (DamagedFileException e) {
            throw damaged(file, copy, e);
        }
        try {
            ParquetFooter footer = ParquetFooter.read(disk, copy);
            if (footer.rows() != file.rows()) {
                throw new DamagedFileException("it has " + footer.rows() + " rows, expected " + file.rows());
            }
            verify(disk, copy, true);
        } catch (DamagedFileException e) {
            throw damaged(file, copy, e);
        }
    }

    private static void copy(InputStream in, DiskFile out, ScanFile file, BooleanSupplier isWanted) throws IOException {
        byte[] buffer = new byte[BUFFER_BYTES];
        long at = 0;
        for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
            if (!isWanted.getAsBoolean()) {
                throw new InterruptedIOException("the download was given up");
            }
            if (at + read > file.bytes()) {
                throw new DamagedFileException("it has more than the expected " + file.bytes() + " bytes");
            }
            out.write(new ByteBuffer[] {ByteBuffer.wrap(buffer, 0, read)}, 1, at);
            at += read;
        }
        if (at < file.bytes()) {
            throw new DamagedFileException("it has " + at + " bytes, expected " + file.bytes());
        }
    }

    /// Verifies the checksums of a copy. The file of another engine has none.
    ///
    /// @param whole false to skip the large pages, which the SQL engine verifies when it reads them
    static void verify(Disk disk, Path copy, boolean whole) throws IOException {
        try (DiskFile in = disk.openForReading(copy)) {
            FileChecksums end = FileChecksums.read(in, copy);
            if (end.areThere() && whole) {
                end.verifyBody(in, ByteBuffer.allocate(BUFFER_BYTES));
            } else if (end.areThere()) {
                end.verifyBodyExceptLargePages(in, ByteBuffer.allocate(BUFFER_BYTES));
            }
        }
    }

    private static BrokenFileException damaged(ScanFile file, Path copy, DamagedFileException cause) {
        String finding = String.valueOf(cause.getMessage()).replace(copy.toString(), "it");
        return new BrokenFileException(file.url(), file.url() + " cannot be used: " + finding, cause);
    }
}
