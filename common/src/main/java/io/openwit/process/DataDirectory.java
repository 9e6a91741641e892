package io.openwit.process;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.openwit.disk.DiskErrorClassifier;
import io.openwit.disk.FileSystemDisk;
import io.openwit.disk.OtherUsers;
import io.openwit.model.FailureText;
import io.openwit.natives.NativeLibraryCleanup;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/// The directory of one node. One process at a time can hold it. The lock belongs to the operating system, so it ends
/// with the process, however the process ends.
public final class DataDirectory implements AutoCloseable {
    public static final String LOCK = "node.lock";

    private static final int MAX_PID_CHARS = 20;

    /// The subdirectories with rows, or with facts about tenants. The directory may have foreign ones, too.
    private static final List<String> WITH_ROWS = List.of(
            "archive", "buckets", "deadletter", "derive", "erasures", "losses", "outputs", "postgres", "storage", "wal",
            "wal-copy");

    private final Path path;
    private final FileChannel lock;

    /// By the paths of [#volumeBytes].
    private final Map<Path, Long> volumes = new ConcurrentHashMap<>();

    private DataDirectory(Path path, FileChannel lock) {
        this.path = path;
        this.lock = lock;
    }

    /// Creates the directory if it is missing, forces its name, locks it, and closes it to other users.
    ///
    /// @throws CommandException another process holds the directory, it cannot be written, or [RootStartCheck] objects
    public static DataDirectory open(Path directory) throws CommandException {
        Path path = directory.toAbsolutePath().normalize();
        Optional<String> obstacle = RootStartCheck.obstacle(path);
        if (obstacle.isPresent()) {
            throw CommandException.usage("node.data_dir: " + obstacle.get());
        }
        try {
            new FileSystemDisk().createDirectories(path);
            FileChannel file = FileChannel.open(path.resolve(LOCK), CREATE, READ, WRITE);
            if (!taken(file)) {
                String holder = holder(file);
                file.close();
                throw CommandException.usage("node.data_dir: " + path + " is in use by another process" + holder
                        + ": each node needs a directory of its own");
            }
            file.truncate(0);
            file.write(ByteBuffer.wrap(Long.toString(ProcessHandle.current().pid()).getBytes(US_ASCII)), 0);
            excludeOtherUsers(path);
            new NativeLibraryCleanup(temporary(path)).removeAll();
            return new DataDirectory(path, file);
        } catch (AccessDeniedException e) {
            throw CommandException.usage("node.data_dir: " + path + " cannot be written: permission denied; "
                    + "give it to the user of this process with chown -R, or in Kubernetes with fsGroup", e);
        } catch (IOException e) {
            // A service manager starts the node again after this exit code. A broken disk may hide its directories.
            if (Files.isDirectory(path) || DiskErrorClassifier.isBroken(e)) {
                throw CommandException.poisoned("node.data_dir: " + path + " cannot be written: " + FailureText.of(e)
                        + "; repair the disk, or make its volume writable", e);
            }
            throw CommandException.usage("node.data_dir: " + path + " cannot be used: " + FailureText.of(e)
                    + "; name a directory on a writable volume", e);
        }
    }

    /// Closes a data directory or a backup to [OtherUsers]. Its subdirectories are closed too, because they may be
    /// links, and because the directory itself may have to stay open.
    public static void excludeOtherUsers(Path directory) throws IOException {
        OtherUsers.takeRights(directory);
        for (String name : WITH_ROWS) {
            OtherUsers.exclude(directory.resolve(name));
        }
    }

    /// Where a node unpacks native libraries if it cannot use the temporary directory of the system.
    public static Path temporary(Path directory) {
        return directory.resolve("tmp");
    }

    /// The data directory that has this name or contains it; empty if there is none, or if the name is no path.
    static Optional<Path> containing(String name) {
        try {
            return Stream.iterate(Path.of(name).toAbsolutePath().normalize(), Objects::nonNull, Path::getParent)
                    .filter(path -> Files.exists(path.resolve(LOCK)))
                    .findFirst();
        } catch (InvalidPathException _) {
            return Optional.empty();
        }
    }

    /// Whether a node is running on a directory; false if its lock cannot be read. Never call this in the process that
    /// holds the directory, because closing any channel of a file releases the process's lock. Source: fcntl(2).
    public static boolean isHeld(Path directory) {
        try (FileChannel file = FileChannel.open(directory.resolve(LOCK), READ)) {
            return file.tryLock(0, Long.MAX_VALUE, true) == null;
        } catch (OverlappingFileLockException _) {
            return true;
        } catch (IOException _) {
            return false;
        }
    }

    private static boolean taken(FileChannel file) throws IOException {
        try {
            return file.tryLock() != null;
        } catch (OverlappingFileLockException e) {
            return false;
        }
    }

    private static String holder(FileChannel file) throws IOException {
        ByteBuffer pid = ByteBuffer.allocate(MAX_PID_CHARS);
        file.read(pid, 0);
        String text = new String(pid.array(), 0, pid.position(), US_ASCII).strip();
        return text.isEmpty() ? "" : " (pid " + text + ")";
    }

    /// A path below the directory.
    public Path resolve(String name) {
        return path.resolve(name);
    }

    /// Gives the size of the volume of a path below the directory, or of the directory's own if that is larger. The
    /// size never falls, and reading it does not wait for the volume. Thread-safe.
    public LongSupplier volumeBytes(String name) {
        Path below = resolve(name);
        volumes.putIfAbsent(below, 0L);
        measureVolumes();
        return () -> volumes.getOrDefault(below, 0L);
    }

    /// Lets [#volumeBytes] follow the volumes that have grown.
    public void measureVolumes() {
        // A path that does not exist yet has the size 0.
        volumes.keySet().forEach(below -> volumes.merge(
                below, Math.max(path.toFile().getTotalSpace(), below.toFile().getTotalSpace()), Math::max));
    }

    public Path path() {
        return path;
    }

    @Override
    public void close() throws IOException {
        lock.close();
    }
}
