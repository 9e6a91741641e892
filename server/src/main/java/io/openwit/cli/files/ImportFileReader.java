package io.openwit.cli.files;

import io.openwit.cli.client.ClientExportRequest;
import io.openwit.loglines.ImportLineDefaultsAdder;
import io.openwit.loglines.ImportTimeWarning;
import io.openwit.loglines.LinePrefixParser;
import io.openwit.loglines.NdjsonTranscoder;
import io.openwit.model.FailureText;
import io.openwit.model.Signal;
import io.openwit.process.CommandException;
import io.openwit.source.CorruptBodyException;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.time.ZoneId;
import java.util.NavigableMap;
import java.util.Optional;

/// Reads one file, and tells OTLP, log lines in JSON and text apart. It decides for each line, because programs mix
/// them. Not thread-safe.
///
/// An OTLP document above 256 KiB needs as much free space in the temporary directory as its own size.
public final class ImportFileReader {
    private static final String BLANK = " \t\r\0";
    private static final String BYTE_ORDER_MARK = "\357\273\277";

    /// An OTLP request names its signal within so many bytes.
    private static final int START_BYTES = 1 << 10;

    private final LookaheadReader in;
    private final Target target;
    private final ImportLineDefaultsAdder defaults;
    private final ImportRequestPacker packer;
    private final TextLineConverter text;
    private final ContainerLogReader containers;
    private final OtlpJsonSplitter otlp;
    private final boolean isRaw;

    /// The position and the result of the last scan in [#valueLength].
    private long scannedAt = -1;
    private int scannedLength;

    /// @param signal the only signal that the file may have
    /// @param service of log lines that name none
    /// @param zone of times that name none
    /// @param isRaw whether each line of text is a row without a time and a level
    public record Options(Optional<Signal> signal, Optional<String> service, ZoneId zone, boolean isRaw) {}

    /// Takes what a file yields, with the number of the line where it begins.
    public interface Target {
        /// @param lines the line of the file for each position of the body where a log line or an OTLP request begins
        /// @throws CommandException the import cannot go on
        void send(ClientExportRequest request, NavigableMap<Integer, Long> lines) throws CommandException;

        /// Counts a row that cannot be sent.
        void reject(long line, String why);

        void warn(long line, String what);

        /// Notes how certain the time of a row is.
        ///
        /// @throws CommandException the import cannot go on
        void doubt(long line, ImportTimeWarning timeWarning) throws CommandException;
    }

    private ImportFileReader(InputStream plain, String name, Instant written, Options options, Target target,
            ImportJournal journal) {
        in = new LookaheadReader(plain);
        this.target = target;
        defaults = new ImportLineDefaultsAdder(options.service, options.zone);
        packer = new ImportRequestPacker(name, options.signal, target, journal);
        isRaw = options.isRaw;
        LinePrefixParser prefixes = new LinePrefixParser(options.zone, written);
        text = new TextLineConverter(prefixes, defaults.serviceMember(), "message", isRaw, packer, target);
        containers = new ContainerLogReader(prefixes, defaults, packer, target);
        otlp = new OtlpJsonSplitter(packer, target);
    }

    /// @param name as [ImportInput#name]
    /// @param written as [ImportInput#written]
    /// @throws IOException the file cannot be read to its end; the rows before the fault have been sent
    public static void run(InputStream raw, String name, Instant written, Options options, Target target,
            ImportJournal journal) throws IOException, CommandException {
        try (InputStream plain = ImportInput.text(raw)) {
            ImportFileReader file = new ImportFileReader(plain, name, written, options, target, journal);
            try {
                file.read();
            } catch (IOException e) {
                file.finish();
                throw new IOException("stopped at line " + file.in.line() + ": " + why(e), e);
            }
            file.finish();
        } catch (CorruptBodyException e) {
            throw new IOException(why(e), e);
        }
    }

    /// The messages of the decompressors are about the body of a request.
    private static String why(IOException e) {
        return e instanceof CorruptBodyException ? "the compressed data is truncated or damaged" : FailureText.of(e);
    }

    private void finish() throws IOException, CommandException {
        packer.endFile();
        text.finishRow();
        containers.finishFile();
        packer.finish();
    }

    private void read() throws IOException, CommandException {
        // A file has NULs after `copytruncate`, and files that were joined have a byte order mark in the middle.
        while (in.skipAll("\0") != LookaheadReader.END) {
            if (in.peekText(BYTE_ORDER_MARK.length()).equals(BYTE_ORDER_MARK)) {
                in.skip(BYTE_ORDER_MARK.length());
            }
            int indent = in.behind(BLANK, 0);
            if ((indent == 0 || !text.isOpen()) && (isJson(indent) || isListOfTraces(indent))) {
                text.finishRow();
                in.skip(indent);
                json();
            } else {
                textLine();
            }
        }
    }

    /// Whether an object or an array of objects begins so far ahead, and is not the start of a sentence.
    private boolean isJson(int ahead) throws IOException {
        int first = in.peek(ahead);
        if (first != '{' && first != '[') {
            return false;
        }
        int second = in.behind(JsonValueScanner.SPACE, ahead + 1);
        if (first == '[' && in.peek(second) == '{') {
            return isJson(second);
        }
        if ((first == '{' ? "\"}" : "]").indexOf(in.peek(second)) < 0) {
            return in.peek(second) == LookaheadReader.END;
        }
        int length = valueLength(ahead, ImportRequestPacker.BYTES);
        if (text.isOpen() && (length == JsonValueScanner.BROKEN || first == '[')) {
            return false; // among text, such a line is a part of a message
        }
        int next = length < 0 ? LookaheadReader.END : in.peek(in.behind(BLANK, ahead + length));
        return next == LookaheadReader.END || "\n,]{[".indexOf(next) >= 0;
    }

    /// As [JsonValueScanner#length], but scans a line only once, although [#isJson] and [#value] both need its length.
    private int valueLength(int ahead, int limit) throws IOException {
        if (scannedAt != in.position() + ahead || scannedLength == JsonValueScanner.LONGER) {
            scannedAt = in.position() + ahead;
            scannedLength = JsonValueScanner.length(in, ahead, limit);
        }
        return scannedLength;
    }

    /// Zipkin answers a search with an array of traces, each of which is an array of spans.
    private boolean isListOfTraces(int ahead) throws IOException {
        return !text.isOpen() && in.peek(ahead) == '[' && in.peek(in.behind(JsonValueScanner.SPACE, ahead + 1)) == '['
                && traceRefusal(-1).isPresent();
    }

    private void textLine() throws IOException, CommandException {
        int length = in.lineLength();
        if (length > NdjsonTranscoder.MAX_LINE_BYTES) {
            text.finishRow();
            target.reject(in.line(), "a line has more than " + (NdjsonTranscoder.MAX_LINE_BYTES >> 20) + " MiB");
        } else {
            addText(in.take(length > 0 && in.peek(length - 1) == '\r' ? length - 1 : length), in.line());
        }
        in.skipLine();
    }

    private void addText(String written, long line) throws IOException, CommandException {
        if (!isRaw && containers.addCri(written, line, text)) {
            return;
        }
        if (!written.isBlank()) {
            containers.finishRows();
        }
        text.add(written, line, 0);
    }

    private void addObject(String object, long line) throws IOException, CommandException {
        if (isRaw || !containers.addDocker(object, line)) {
            ImportLineDefaultsAdder.Line whole = defaults.addTo(object);
            containers.finishRows();
            target.doubt(line, whole.doubt());
            packer.addLine(whole.json(), line);
        }
    }

    private void json() throws IOException, CommandException {
        boolean isArray = in.peek(0) == '[';
        in.skip(isArray ? 1 : 0);
        for (boolean more = true; more && in.skipAll(JsonValueScanner.SPACE + ',') != ']'; more = isArray) {
            long line = in.line();
            long column = in.column();
            if (!value() && (skipBroken(line, column) != '{' || !isArray)) {
                return;
            }
        }
        in.skipAll(BLANK + ",]");
    }

    /// Skips the lines that belong to a broken value by their indentation or their first character.
    ///
    /// @return the first character of the next line
    private int skipBroken(long line, long column) throws IOException {
        while (true) {
            long last = in.line();
            in.skipLine();
            int indent = in.behind(BLANK, 0);
            if (indent <= column && "\n\"}]".indexOf(in.peek(indent)) < 0) {
                target.reject(line, "the JSON is cut off or damaged, and is skipped to the end of line " + last);
                return in.peek(indent);
            }
        }
    }

    /// @return false if the value is broken
    private boolean value() throws IOException, CommandException {
        long line = in.line();
        int length = valueLength(0, LookaheadReader.MAX_ROW_BYTES);
        if (length == JsonValueScanner.BROKEN) {
            return false;
        }
        boolean isObject = in.peek(0) == '{';
        String start = in.peekText(length < 0 ? START_BYTES : Math.min(length, START_BYTES));
        Optional<Signal> signal = isObject ? OtlpJsonSplitter.findSignal(start) : Optional.empty();
        if (signal.isPresent()) {
            return otlp.read(signal.get(), in);
        }
        Optional<String> refusal = traceRefusal(length);
        if (isObject && length > 0 && refusal.isEmpty()) {
            addObject(in.take(length), line);
        } else if (JsonValueScanner.skip(in)) {
            target.reject(line,
                    refusal.orElse(isObject ? LookaheadReader.TOO_LARGE : "an element of the array is not an object"));
        } else {
            return false;
        }
        return true;
    }

    /// Says why the next value is not imported, if it is a trace of another tool or an array that begins with one.
    ///
    /// @param length of the value; negative if it is unknown
    private Optional<String> traceRefusal(int length) throws IOException {
        int most = TraceDownloadDetector.START_BYTES;
        return TraceDownloadDetector.refusal(in.peekText(length < 0 ? most : Math.min(length, most)));
    }
}
