package io.openwit.cli.files;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import io.openwit.model.FailureText;
import io.openwit.process.CommandException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/// Records the requests of each import, so that a later run cuts a grown file at the same places, and notices when the
/// node has forgotten a request. One thread uses it; any thread may call [#stop].
///
/// Each sequence of requests has a file with one padded line for each request. An entry counts only if its key matches
/// the rows, so a stale or damaged entry is harmless. A failure to read or write is reported, and the import goes on.
///
/// Design note: only `--resume` skips rows, because a journal cannot know that the node still has them, or that equal
/// lines in a rewritten file are the same events.
public final class ImportJournal {
    /// A node recognises a request for an hour by default. The rest is for the retries of the request.
    private static final Duration RECOGNISED_TIME = Duration.ofMinutes(55);

    private static final Duration STOP_TIME = Duration.ofSeconds(5);
    private static final int LINE_BYTES = 192;

    private Optional<Path> directory;
    private final boolean resumes;
    private final InstantSource clock;
    private final Consumer<String> messages;

    /// Held from the start of a request until its answer is recorded.
    private final Semaphore sending = new Semaphore(1, true);

    /// The first bytes of a request's body, and the key that they have as a request.
    record Prefix(int bytes, String key) {}

    /// @param closed lacks the rows that only the end of the file has ended, and that may grow
    /// @param sentMillis 0 if the node cannot recognise the request
    record Entry(Prefix whole, Prefix closed, long sentMillis, boolean isAcknowledged) {}

    /// The place of an entry.
    record Slot(String sequence, long index) {}

    interface Request {
        void send() throws CommandException;
    }

    /// @param directory empty to record nothing
    /// @param destination tells nodes and tenants apart; only its hash is stored
    /// @param resumes whether acknowledged requests are skipped
    public ImportJournal(Optional<Path> directory, String destination, boolean resumes, InstantSource clock,
            Consumer<String> messages) {
        this.directory = directory.map(all -> all.resolve(fileName(destination)));
        this.resumes = resumes;
        this.clock = clock;
        this.messages = messages;
    }

    /// Whether an import to this destination has been recorded.
    public boolean exists() {
        return directory.filter(Files::isDirectory).isPresent();
    }

    /// Sends and records a request that no earlier run has sent.
    void sendNew(Slot slot, Prefix whole, Prefix closed, Request request) throws CommandException {
        send(slot, new Entry(whole, closed, clock.millis(), false), request);
    }

    /// Sends a request of an earlier run again, or skips it.
    ///
    /// @param warn takes what the operator must know about the request
    /// @throws IOException the node would store the rows twice
    void repeat(Slot slot, Entry earlier, Request request, Consumer<String> warn) throws IOException, CommandException {
        if (earlier.isAcknowledged && resumes) {
            warn.accept("--resume skips the rows that an earlier import has sent");
            write(slot, earlier);
        } else if (clock.millis() - earlier.sentMillis < RECOGNISED_TIME.toMillis()) {
            send(slot, earlier, request);
        } else if (earlier.isAcknowledged) {
            throw new IOException("an earlier import has sent these rows, and the node would store them again; add"
                    + " --resume to send only the other rows, or a new --name to send all rows");
        } else {
            warn.accept("an earlier import got no answer to the request that begins here, so its rows may be stored"
                    + " twice");
            sendNew(slot, earlier.whole, earlier.closed, request);
        }
    }

    /// Lets the request in flight finish, and blocks all later ones, so that the next run knows what the node has.
    public void stop() {
        try {
            var _ = sending.tryAcquire(STOP_TIME.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    private void send(Slot slot, Entry entry, Request request) throws CommandException {
        sending.acquireUninterruptibly();
        try {
            write(slot, entry);
            request.send();
            write(slot, new Entry(entry.whole, entry.closed, entry.sentMillis, true));
        } finally {
            sending.release();
        }
    }

    Optional<Entry> find(Slot slot) {
        if (directory.isEmpty()) {
            return Optional.empty();
        }
        try (RandomAccessFile file = open(slot)) {
            String[] words = String.valueOf(file.readLine()).split(" +", -1);
            return Optional.of(new Entry(new Prefix(Integer.parseInt(words[0]), words[1]),
                    new Prefix(Integer.parseInt(words[2]), words[3]), Long.parseLong(words[4]),
                    Boolean.parseBoolean(words[5])));
        } catch (NumberFormatException | IndexOutOfBoundsException _) {
            return Optional.empty(); // the file ends here, or the line is torn
        } catch (IOException e) {
            giveUp(e);
            return Optional.empty();
        }
    }

    private void write(Slot slot, Entry entry) {
        if (directory.isPresent()) {
            String line = entry.whole.bytes + " " + entry.whole.key + ' ' + entry.closed.bytes + ' ' + entry.closed.key
                    + ' ' + entry.sentMillis + ' ' + entry.isAcknowledged;
            try (RandomAccessFile file = open(slot)) {
                file.write((line + " ".repeat(LINE_BYTES - 1 - line.length()) + '\n').getBytes(US_ASCII));
            } catch (IOException e) {
                giveUp(e);
            }
        }
    }

    private RandomAccessFile open(Slot slot) throws IOException {
        Path path = Files.createDirectories(directory.orElseThrow()).resolve(fileName(slot.sequence));
        RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw");
        file.seek(slot.index * LINE_BYTES);
        return file;
    }

    private static String fileName(String text) {
        return Hashing.sha256().hashString(text, UTF_8).toString();
    }

    private void giveUp(IOException cause) {
        directory = Optional.empty();
        messages.accept("this import is not recorded, so a repeated import may store rows twice; set XDG_CACHE_HOME to"
                + " a writable directory: " + FailureText.of(cause));
    }
}
