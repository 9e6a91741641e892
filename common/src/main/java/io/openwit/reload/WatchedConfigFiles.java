package io.openwit.reload;

import io.openwit.job.Job;
import io.openwit.model.Clocks;
import io.openwit.model.FailureText;
import io.openwit.stepper.OnDemandStepper;
import io.openwit.stepper.Stepper;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Telemetry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The content of one or more files, which are read again when one of them changes, and after [ReloadRequests#add].
/// If the new files have an error, the old content stays in force, and an alarm is raised. Each reload and each
/// rejected one is an audit event.
///
/// [#current] is thread-safe. One thread calls the methods of [Stepper].
///
/// @param <T> what is made from the files; immutable
public final class WatchedConfigFiles<T> implements OnDemandStepper {
    /// Interval between two checks of the files.
    public static final long CHECK_NANOS = 1_000_000_000L;

    /// A larger file is rejected.
    public static final long MAX_FILE_BYTES = 16L << 20;

    private static final Logger LOG = Logger.getLogger(WatchedConfigFiles.class.getName());

    private final Alarm alarm;
    private final List<Path> files;
    private final Loader<T> loader;
    private final Job checks;
    private final Telemetry telemetry;
    private volatile T current;

    /// Stamps of the files when they were last read; null after a failure or a request, so that they are read again.
    private @Nullable List<Stamp> read;

    /// Stamps of the files at the last check. Changed files are read only if the next check finds the same stamps.
    private List<Stamp> seen;

    /// Stamps of the files when they were last replaced by other files, or when a reload was last requested.
    private List<Stamp> confirmed = List.of();

    /// Why the files were last rejected; empty if their content is in force.
    private String error = "";

    /// The number of [ReloadRequests] at the last check.
    private long requests = ReloadRequests.count();

    /// Makes the content from the bytes of the files.
    @FunctionalInterface
    public interface Loader<T> {
        /// @param contents the bytes of each file, in the order given to [#open]
        /// @param before the content that is in force; empty at the start
        /// @throws InvalidConfigFileException the files have errors; the exception has all of them
        T load(List<byte[]> contents, Optional<T> before) throws InvalidConfigFileException;

        /// Called in place of [#load] if the files were replaced by other files, as a rename does, or if the operator
        /// has requested the reload, and if the files have not been written since.
        default T loadConfirmed(List<byte[]> contents, T before) throws InvalidConfigFileException {
            return load(contents, Optional.of(before));
        }
    }

    /// Attributes of a file that show a change.
    private record Stamp(Instant modified, long bytes, @Nullable Object key) {}

    /// Reads the files for the first time.
    ///
    /// @param alarm stands while the changed files are rejected
    /// @throws InvalidConfigFileException a file cannot be read or has errors
    public static <T> WatchedConfigFiles<T> open(
            Alarm alarm, List<Path> files, Loader<T> loader, Clocks clocks, Telemetry telemetry)
            throws InvalidConfigFileException {
        return new WatchedConfigFiles<>(alarm, files, loader, clocks, telemetry);
    }

    private WatchedConfigFiles(Alarm alarm, List<Path> files, Loader<T> loader, Clocks clocks, Telemetry telemetry)
            throws InvalidConfigFileException {
        this.alarm = alarm;
        this.files = List.copyOf(files);
        this.loader = loader;
        this.telemetry = telemetry;
        seen = stamps(files);
        read = seen;
        current = loader.load(contents(files), Optional.empty());
        Duration interval = Duration.ofNanos(CHECK_NANOS);
        checks = Job.every(interval, clocks, this::check).after(interval);
    }

    /// The content that is in force.
    public T current() {
        return current;
    }

    /// Checks the files once every [#CHECK_NANOS].
    @Override
    public boolean step() {
        return checks.step();
    }

    @Override
    public Rest rest() {
        return checks.rest();
    }

    private void check() {
        long requested = ReloadRequests.count();
        boolean isRequested = requested != requests;
        if (isRequested) {
            requests = requested;
            read = null;
        }
        try {
            List<Stamp> stamps = stamps(files);
            if (isRequested || !keys(stamps).equals(keys(seen))) {
                confirmed = stamps;
            }
            if (!stamps.equals(seen)) {
                // The files may still be written.
                seen = stamps;
                return;
            }
            if (stamps.equals(read)) {
                return;
            }
            List<byte[]> contents = contents(files);
            if (!stamps(files).equals(stamps)) {
                // A writer has begun since the stamps were taken, so the contents may be incomplete.
                return;
            }
            current = stamps.equals(confirmed)
                    ? loader.loadConfirmed(contents, current)
                    : loader.load(contents, Optional.of(current));
            read = stamps;
            error = "";
            clearAlarm();
            telemetry.audit().fileReloaded(names(), "");
            LOG.log(Level.INFO, "file read again: {0}", names());
        } catch (InvalidConfigFileException e) {
            String before = error;
            error = String.valueOf(e.getMessage());
            if (!error.equals(before)) {
                telemetry.audit().fileReloaded(names(), error);
            }
            // A file that was missing may come back unchanged.
            read = null;
            telemetry.alarms().raise(alarm, names(), error + "; what was read before stays in force");
        }
    }

    /// Call this when the files are not watched any more.
    public void clearAlarm() {
        telemetry.alarms().resolve(alarm, names());
    }

    private String names() {
        return files.stream().map(Path::toString).collect(Collectors.joining(", "));
    }

    private static List<Optional<Object>> keys(List<Stamp> stamps) {
        return stamps.stream().map(stamp -> Optional.<Object>ofNullable(stamp.key())).toList();
    }

    private static List<Stamp> stamps(List<Path> files) throws InvalidConfigFileException {
        List<Stamp> stamps = new ArrayList<>();
        List<String> errors = new ArrayList<>();
        for (Path file : files) {
            try {
                BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
                if (attributes.size() > MAX_FILE_BYTES) {
                    errors.add(file + ": has " + attributes.size() + " bytes, more than " + MAX_FILE_BYTES);
                }
                stamps.add(new Stamp(
                        attributes.lastModifiedTime().toInstant(), attributes.size(), attributes.fileKey()));
            } catch (IOException e) {
                errors.add(unreadable(file, e));
            }
        }
        if (!errors.isEmpty()) {
            throw new InvalidConfigFileException(errors);
        }
        return stamps;
    }

    /// Reads a file once.
    ///
    /// @throws InvalidConfigFileException the file cannot be read, or is too large
    public static byte[] read(Path file) throws InvalidConfigFileException {
        stamps(List.of(file));
        return contents(List.of(file)).getFirst();
    }

    private static List<byte[]> contents(List<Path> files) throws InvalidConfigFileException {
        List<byte[]> contents = new ArrayList<>();
        for (Path file : files) {
            try {
                contents.add(Files.readAllBytes(file));
            } catch (IOException e) {
                throw new InvalidConfigFileException(unreadable(file, e));
            }
        }
        return contents;
    }

    private static String unreadable(Path file, IOException e) {
        return file + (e instanceof NoSuchFileException ? ": the file does not exist"
                : ": cannot be read: " + FailureText.of(e));
    }
}
