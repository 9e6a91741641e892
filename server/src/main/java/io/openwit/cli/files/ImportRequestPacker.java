package io.openwit.cli.files;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Utf8;
import com.google.common.hash.Hashing;
import io.openwit.cli.client.ClientExportRequest;
import io.openwit.cli.files.ImportJournal.Entry;
import io.openwit.cli.files.ImportJournal.Prefix;
import io.openwit.columnar.bytes.Slice;
import io.openwit.encoding.ByteSink;
import io.openwit.encoding.MalformedRequestException;
import io.openwit.encoding.OtlpTags.EntryTag;
import io.openwit.encoding.OtlpTags.LogTag;
import io.openwit.encoding.OtlpTags.RequestTag;
import io.openwit.encoding.ProtobufReader;
import io.openwit.gateway.ExportRequest;
import io.openwit.loglines.NdjsonTranscoder;
import io.openwit.model.Signal;
import io.openwit.otlp.answer.RequestRowOutcomes;
import io.openwit.process.CommandException;
import io.openwit.transcode.ProtobufFieldCursor;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/// Packs the rows of one file into requests, and names each with an `Idempotency-Key`. Not thread-safe.
///
/// The cuts depend only on the rows and on the [ImportJournal], so another run makes the same requests, also of a file
/// that has grown. A key covers the file's name and all requests of its kind so far. Equal rows therefore match only at
/// the same place of the same file.
final class ImportRequestPacker {
    /// Half of the lowest limit that a node can have. A change makes a repeated import store its rows again.
    static final int BYTES = 512 << 10;

    /// Empty for a pipe, until its first request is sent.
    private String name;

    private final Optional<Signal> expected;
    private final ImportFileReader.Target target;
    private final ImportJournal journal;
    private final Map<Kind, Chunk> open = new LinkedHashMap<>();
    private boolean hasFileEnded;

    private record Kind(Signal signal, boolean isLines) {}

    private final class Chunk {
        final ByteArrayOutputStream body = new ByteArrayOutputStream();
        String key = "";
        long sentRequests;

        /// The bytes of the body that were added before the end of the file.
        int closedBytes;

        /// The line of the file for each position of the body where a log line or an OTLP request begins.
        NavigableMap<Integer, Long> lines = new TreeMap<>();
    }

    ImportRequestPacker(String name, Optional<Signal> expected, ImportFileReader.Target target, ImportJournal journal) {
        this.name = name;
        this.expected = expected;
        this.target = target;
        this.journal = journal;
    }

    /// @param text has a character for each byte
    void addLine(String text, long line) throws IOException, CommandException {
        // The node would reject each line of an invalid object on its own.
        byte[] bytes = (text.replace('\n', ' ') + '\n').getBytes(ISO_8859_1);
        if (!Utf8.isWellFormed(bytes)) {
            target.warn(line, "invalid UTF-8 becomes U+FFFD in this row and others like it; convert the file to UTF-8");
            bytes = new String(bytes, UTF_8).getBytes(UTF_8);
        }
        add(new Kind(Signal.LOGS, true), bytes, bytes.length, line);
    }

    /// Requests in protobuf that follow each other are one request.
    void addRequest(Signal signal, ByteSink protobuf, long line) throws IOException, CommandException {
        add(new Kind(signal, false), protobuf.array(), protobuf.length(), line);
    }

    private void add(Kind kind, byte[] bytes, int length, long line) throws IOException, CommandException {
        if (kind.signal != expected.orElse(kind.signal)) {
            throw new IOException("line " + line + " has " + kind.signal.label() + ", which --signal does not name");
        }
        Chunk chunk = open.computeIfAbsent(kind, _ -> new Chunk());
        while (chunk.body.size() > 0 && chunk.body.size() + length > BYTES) {
            send(kind, chunk);
        }
        chunk.lines.put(chunk.body.size(), line);
        chunk.body.write(bytes, 0, length);
        chunk.closedBytes += hasFileEnded ? 0 : length;
    }

    /// Notes that the next rows may be longer when the file has grown, like a stack trace or half a line.
    void endFile() {
        hasFileEnded = true;
    }

    void finish() throws IOException, CommandException {
        for (Map.Entry<Kind, Chunk> entry : open.entrySet()) {
            while (entry.getValue().body.size() > 0) {
                send(entry.getKey(), entry.getValue());
            }
        }
    }

    /// Sends a chunk, or only its start if that was a request of an earlier run.
    private void send(Kind kind, Chunk chunk) throws IOException, CommandException {
        byte[] body = chunk.body.toByteArray();
        name = name.isEmpty() ? nameOfPipe(kind, body) : name;
        ImportJournal.Slot slot =
                new ImportJournal.Slot(name + '\0' + kind.signal.label() + kind.isLines, chunk.sentRequests);
        Optional<Entry> earlier = journal.find(slot).flatMap(entry -> match(entry, chunk, body));
        Prefix sent = earlier.map(Entry::whole).orElseGet(() -> prefix(chunk, body, body.length));
        NavigableMap<Integer, Long> lines = chunk.lines;
        ImportJournal.Request request = () -> target.send(
                new ClientExportRequest(kind.signal, Optional.empty(),
                        ByteBuffer.wrap(Arrays.copyOf(body, sent.bytes())), false, kind.isLines,
                        Optional.of(ExportRequest.IMPORT + '-' + sent.key())),
                lines.headMap(sent.bytes(), false));
        if (earlier.isPresent()) {
            journal.repeat(slot, earlier.get(), request, what -> target.warn(lines.firstEntry().getValue(), what));
        } else {
            Prefix closed = chunk.closedBytes == body.length ? sent : prefix(chunk, body, chunk.closedBytes);
            journal.sendNew(slot, sent, closed, request);
        }
        chunk.key = sent.key();
        chunk.sentRequests++;
        chunk.closedBytes = Math.max(chunk.closedBytes - sent.bytes(), 0);
        chunk.body.reset();
        chunk.body.write(body, sent.bytes(), body.length - sent.bytes());
        chunk.lines = new TreeMap<>();
        lines.tailMap(sent.bytes()).forEach((position, line) -> chunk.lines.put(position - sent.bytes(), line));
    }

    /// The part of an earlier request with which the body begins.
    private Optional<Entry> match(Entry earlier, Chunk chunk, byte[] body) {
        // If the last row has grown, the node has the other rows, but under another key.
        return Stream.of(earlier, new Entry(earlier.closed(), earlier.closed(), 0, earlier.isAcknowledged()))
                .filter(entry -> entry.whole().bytes() > 0 && entry.whole().bytes() <= body.length)
                .filter(entry -> entry.whole().equals(prefix(chunk, body, entry.whole().bytes())))
                .findFirst();
    }

    private Prefix prefix(Chunk chunk, byte[] body, int bytes) {
        return new Prefix(bytes, Hashing.sha256().newHasher().putString(name + '\0' + chunk.key, UTF_8)
                .putBytes(body, 0, bytes).hash().toString());
    }

    /// Names input that has no path. Equal bytes from two pipes may be different events, such as `backup done` from two
    /// runs of a script. They are duplicates only if their rows say when they happened.
    ///
    /// @param first the first request of the input, as lines or in protobuf
    private String nameOfPipe(Kind kind, byte[] first) throws IOException {
        if (kind.signal != Signal.LOGS || hasDifferentTimes(kind.isLines, first)) {
            return ImportInput.host() + ":-";
        }
        String fresh = UUID.randomUUID().toString();
        target.warn(1, "to import this input again without storing rows twice, add --name " + fresh);
        return fresh;
    }

    private static boolean hasDifferentTimes(boolean isLines, byte[] first) {
        ByteSink request = new ByteSink(ByteSink.MAX_BYTES);
        Set<Long> times = new HashSet<>();
        try {
            if (isLines) {
                new NdjsonTranscoder().toProtobuf(first, 0, first.length, request, new RequestRowOutcomes());
            } else {
                request.put(first, 0, first.length);
            }
            ProtobufReader wire = new ProtobufReader();
            wire.open(request.array(), request.length(), request.length());
            addTimes(wire, Slice.of(0, request.length()), 0, times);
        } catch (MalformedRequestException _) {
            return false; // the node rejects the request, and names the cause
        }
        times.remove(0L);
        return times.size() > 1;
    }

    /// @param depth 0 for the request, and 3 for a record
    private static void addTimes(ProtobufReader wire, long message, int depth, Set<Long> times)
            throws MalformedRequestException {
        for (ProtobufFieldCursor field = new ProtobufFieldCursor(wire, message); field.next();) {
            if (depth < 3 && field.tag() == (depth == 0 ? RequestTag.RESOURCE_ENTRIES : EntryTag.CONTENT)) {
                addTimes(wire, field.value(), depth + 1, times);
            } else if (field.tag() == LogTag.TIME_UNIX_NANO || field.tag() == LogTag.OBSERVED_TIME_UNIX_NANO) {
                times.add(field.value());
            }
        }
    }
}
