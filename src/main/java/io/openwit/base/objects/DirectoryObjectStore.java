package io.openwit.base.objects;

import io.openwit.base.disk.Disk;
import io.openwit.base.disk.DiskErrorClassifier;
import io.openwit.base.disk.DiskFile;
import io.openwit.base.disk.FileSystemDisk;
import io.openwit.base.model.FailureText;
import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.Channels;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.UUID;

/// Objects as files. Several nodes may share a directory, if its file system renames atomically.
final class DirectoryObjectStore implements ObjectStore {
    private final Disk disk = new FileSystemDisk();

    private static Path pathOf(ObjectUrl url) {
        return Path.of("/", url.key());
    }

    @Override
    public void put(ObjectUrl url, ObjectUploadBody content) throws IOException {
        Path file = pathOf(url);
        Path directory = Objects.requireNonNull(file.getParent());
        Path draft = directory.resolve("." + UUID.randomUUID() + Disk.DRAFT_SUFFIX);
        try {
            disk.createDirectories(directory);
            try (InputStream in = content.source().open()) {
                Files.copy(in, draft);
            }
            try (DiskFile written = disk.open(draft)) {
                written.force();
            }
            disk.rename(draft, file);
            disk.syncDirectory(directory);
        } catch (FileSystemException e) {
            throw explained(url, e);
        } finally {
            if (disk.exists(draft)) {
                disk.delete(draft);
            }
        }
    }

    private static IOException explained(ObjectUrl url, FileSystemException e) {
        String message = url + " cannot be written: " + FailureText.of(e);
        boolean isRefusal = e instanceof AccessDeniedException || e instanceof FileAlreadyExistsException
                || DiskErrorClassifier.isUnwritable(e);
        return isRefusal ? new ObjectStoreRejectedException(message, e) : new IOException(message, e);
    }

    @Override
    public InputStream read(ObjectUrl url, long offset) throws IOException {
        return Channels.newInputStream(Files.newByteChannel(pathOf(url)).position(offset));
    }

    @Override
    public OptionalLong size(ObjectUrl url) throws IOException {
        try {
            return OptionalLong.of(Files.size(pathOf(url)));
        } catch (NoSuchFileException _) {
            return OptionalLong.empty();
        }
    }

    @Override
    public void list(ObjectUrl directory, Visitor visitor) throws IOException {
        // The dot makes the walk enter a directory that is a link.
        Files.walkFileTree(pathOf(directory).resolve("."), new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes found) throws IOException {
                visitor.visit(new Listed(ObjectUrl.of(file), found.size(), found.lastModifiedTime().toInstant()));
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException e) throws IOException {
                return e instanceof NoSuchFileException ? FileVisitResult.CONTINUE : super.visitFileFailed(file, e);
            }
        });
    }

    @Override
    public void delete(ObjectUrl url) throws IOException {
        Path file = pathOf(url);
        if (Files.deleteIfExists(file)) {
            disk.syncDirectory(Objects.requireNonNull(file.getParent()));
        }
    }
}
