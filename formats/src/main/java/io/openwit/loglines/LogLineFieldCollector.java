package io.openwit.loglines;

import static io.openwit.transcode.LabelFieldWriter.SPAN_ID_BYTES;
import static io.openwit.transcode.LabelFieldWriter.TRACE_ID_BYTES;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.columnar.bytes.LittleEndian;
import io.openwit.columnar.bytes.Slice;
import io.openwit.encoding.ByteSink;
import io.openwit.encoding.HexDigits;
import io.openwit.encoding.JsonTokenizer;
import io.openwit.encoding.KeyValueWriter;
import io.openwit.encoding.LargeRequestException;
import io.openwit.encoding.MalformedRequestException;
import io.openwit.encoding.OtlpTags.LogTag;
import io.openwit.encoding.OtlpTags.ResourceTag;
import io.openwit.encoding.OtlpTags.ValueTag;
import io.openwit.loglines.LogFieldNames.Field;
import io.openwit.loglines.LogFieldNames.Name;
import io.openwit.rules.LogSeverities;
import io.openwit.transcode.LabelFieldWriter;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import java.util.regex.Pattern;

/// The fields that a log line has besides its attributes. Each field takes the value of the member with the lowest
/// rank. Reused; not thread-safe.
final class LogLineFieldCollector {
    private static final int FIELDS = Field.values().length;

    /// Rank of a field without a value.
    private static final int NO_VALUE = Integer.MAX_VALUE;

    /// Rank of a value of the envelope around a logger's line.
    private static final int OF_ENVELOPE = NO_VALUE - 1;

    /// Rank of a value that gives way to the logger's own.
    private static final int OF_CALLER = NO_VALUE - 2;

    private static final byte[] NO_TEXT = {};
    private static final byte[] SERVICE_NAME = "service.name".getBytes(UTF_8);

    /// Longer texts are no levels.
    static final int MAX_LEVEL_BYTES = 100;

    /// Heroku's router writes `service=12ms`.
    private static final Pattern SHORT_TIME = Pattern.compile("[\\d.,]++ ?[mnuµμ]s");

    /// A text without a letter, or a number with a unit of time or size. Logfmt does not tell them from strings.
    private static final Pattern NO_NAME_IN_LOGFMT =
            Pattern.compile("\\P{L}*+|[-+]?(?:[\\d.,]++ ?(?:[mnuµμ]?s(?:ecs?)?|min|[mh]|[kKMG]i?B))++");

    /// No line is shipped so late. This is the default of `validation.time.max_past`.
    private static final long MAX_DELAY_NANOS = TimeUnit.DAYS.toNanos(3650);

    /// A line without a level gives its time if that is at most this much after its shipping. Under a name such as
    /// `date`, the time must not be much earlier either.
    private static final long MAX_SKEW_NANOS = TimeUnit.MINUTES.toNanos(1);

    private static final long MAX_DOUBTFUL_DELAY_NANOS = TimeUnit.DAYS.toNanos(1);

    private static final int LEVEL_SLOT_BITS = 5;

    final LogResourceAttributeCollector origin = new LogResourceAttributeCollector();

    final LogTimeParser times;

    /// The fields that take no value.
    Set<Field> closed = EnumSet.noneOf(Field.class);

    boolean isLogfmt;
    LongPredicate acceptedTimes = _ -> true;

    /// Whether the line is an object that only looks like a logger's. It gives no time without a zone.
    boolean isGuessedObject;

    /// The [TransportMarks] of the line's keys.
    int marks;

    private final JsonTokenizer json;
    private final JsonToAnyValue values;
    private final LinePlaceholders placeholders;
    private final ParsedLogLevel level = new ParsedLogLevel();
    private final ByteSink resource;

    /// The rank of each field's value, and the [Slice] of [#texts] with the value, if it is a text or an id.
    private final int[] ranks = new int[FIELDS];

    private final long[] text = new long[FIELDS];
    private final ByteSink texts;

    /// A cache of the texts of levels with up to 7 bytes. Each word has these bytes, and their number plus 1.
    private final long[] levelWords = new long[1 << LEVEL_SLOT_BITS];
    private final String[] levelTexts = new String[1 << LEVEL_SLOT_BITS];

    private long time;

    /// The transport's time, if the line's own time has replaced it and it is no attribute; otherwise 0.
    private long observedTime;

    /// The AnyValue of [#time].
    private ByteSink timeIn;

    private long timeValue;
    private int timeAt;

    /// Where these values of the current object begin in the text, or 0 if it has none; and where its body ends.
    private int unreadTimeAt;

    private int transportTimeAt;
    int bodyAt;
    int bodyEnd;

    /// The severity number that has replaced the transport's; negative if none has.
    private int loggerSeverity;

    /// The severity number of [Field#PRIORITY], which counts only in a line of syslog.
    private int priority;

    private boolean isOfSyslog;

    /// The AnyValue of the body.
    private ByteSink bodyIn;

    private long body;

    /// Whether the body is a text that may contain the end of its line.
    boolean bodyIsLine;

    /// @param json the text to read; its owner opens and closes it
    /// @param maxBytes largest size of a record in protobuf
    LogLineFieldCollector(JsonTokenizer json, JsonToAnyValue values, LinePlaceholders placeholders, int maxBytes) {
        this.json = json;
        this.values = values;
        this.placeholders = placeholders;
        times = new LogTimeParser(json, values, placeholders);
        resource = new ByteSink(maxBytes);
        texts = new ByteSink(maxBytes);
        bodyIn = texts;
        timeIn = texts;
    }

    /// Begins a line.
    void clear() {
        resource.clear();
        texts.clear();
        level.clear();
        origin.clear();
        isOfSyslog = false;
        marks = 0;
        observedTime = 0;
        loggerSeverity = -1;
        Arrays.fill(ranks, NO_VALUE);
    }

    void beginObject() {
        unreadTimeAt = 0;
        transportTimeAt = 0;
        bodyAt = 0;
    }

    /// Releases the memory for the line.
    void release() {
        resource.trim();
        texts.trim();
    }

    /// Notes the name of a member, which may tell what the level means.
    void see(LogFieldNameCache.Key key) {
        level.see(key);
        isOfSyslog |= key.isOfSyslog;
        marks |= key.mark;
    }

    /// Offers the value of a member to the field that its name stands for. The position in the text must be behind
    /// the value, and is undefined afterwards.
    ///
    /// @param at where the value begins in the text
    /// @param in has the value as an AnyValue until the line has been written
    /// @return whether the field has taken the value
    boolean take(Name name, int at, ByteSink in, long value) throws LargeRequestException {
        int field = name.field().ordinal();
        boolean isOutranked = name.rank() >= ranks[field] && name.field() != Field.SEVERITY
                && (name.field() != Field.TIME || acceptedTimes.test(time));
        if (name.field() == Field.TIME && LogFieldNames.mayBeOfTransport(name)
                && (isOutranked || transportTimeAt == 0)) {
            transportTimeAt = at;
        }
        if (isOutranked || closed.contains(name.field())) {
            return false;
        }
        boolean isGuess = name.equals(LogFieldNames.PLAIN_SERVICE) || name.equals(LogFieldNames.PLAIN_APP);
        if (isGuess && isText(in, value) && !isName(in.array(), textOf(in, value))) {
            return false;
        }
        if (name.field().isOrigin()) {
            return isText(in, value) && origin.take(name, in.array(), textOf(in, value));
        }
        int before = texts.length();
        int end = json.position();
        json.goTo(at);
        try {
            boolean fits = switch (name.field()) {
                case TIME -> takeTime(name, in, value);
                case SEVERITY -> takeLevel(name);
                case SEVERITY_NUMBER -> level.takeNumber(written());
                case BODY -> takeBody(name, end, in, value);
                case TRACE_ID -> isText(in, value) && takeId(TRACE_ID_BYTES, in.array(), textOf(in, value));
                case SPAN_ID -> isText(in, value) && takeId(SPAN_ID_BYTES, in.array(), textOf(in, value));
                case SERVICE -> takeText();
                case PRIORITY -> takePriority();
                case RESOURCE -> takeResource();
                case HOST, NODE, NAMESPACE, POD, CONTAINER, APP, PROGRAM -> false;
            };
            if (fits) {
                ranks[field] = name.field() == Field.SEVERITY ? level.rank() : name.rank();
                text[field] = Slice.of(before, texts.length() - before);
                return true;
            }
        } catch (LargeRequestException e) {
            throw e;
        } catch (MalformedRequestException e) {
            // The value is valid JSON, so it only has another type than the field.
        }
        texts.truncate(before);
        return false;
    }

    private boolean isName(byte[] bytes, long text) {
        if (Slice.length(text) > 0 && Character.isLetter(bytes[Slice.at(text)])) {
            return true;
        }
        String value = placeholders.asSent(new String(bytes, Slice.at(text), Slice.length(text), UTF_8));
        return !(isLogfmt ? NO_NAME_IN_LOGFMT : SHORT_TIME).matcher(value).matches();
    }

    /// The text of the body, if it may have a JSON object near its start; otherwise empty.
    byte[] wrappedLine() {
        if (bodyAt == 0 || !isText(bodyIn, body)) {
            return NO_TEXT;
        }
        byte[] from = bodyIn.array();
        int at = behindLength(from, Slice.at(body));
        int first = at < Slice.end(body) && from[at] == ' ' ? at + 1 : at;
        boolean mayBeLine = first < Slice.end(body) && (from[first] == '{' || from[first] == '@');
        return mayBeLine ? Arrays.copyOfRange(from, at, Slice.end(body)) : NO_TEXT;
    }

    /// Gives another text to a body that is a text.
    void replaceBody(byte[] other) throws MalformedRequestException {
        int from = texts.length();
        texts.putField(ValueTag.STRING_VALUE, other, Slice.of(0, other.length));
        bodyIn = texts;
        body = Slice.of(from, texts.length() - from);
    }

    boolean hasBody(String expected) {
        return bodyAt != 0 && isText(bodyIn, body)
                && LabelFieldWriter.string(bodyIn.array(), textOf(bodyIn, body)).equals(expected);
    }

    /// Whether the line has a level, known or unknown.
    boolean hasLevel() {
        return has(Field.SEVERITY) || level.severity() > 0;
    }

    boolean hasLevelOfLogger() {
        return hasLevel() && (!TransportMarks.setsLevel(marks) || level.hasBoth());
    }

    /// A wrong guess must not make a warning or an error a debug line, which rules often discard.
    private boolean mayHaveOwnLevel() {
        return hasLevelOfLogger() || level.loggerSeverity > LogSeverities.INFO;
    }

    boolean hasLevelInWords() {
        return Slice.length(levelText()) > 0 && !Character.isDigit(texts.array()[Slice.at(levelText())]);
    }

    /// The severity number; 0 if it is unknown.
    int severity() {
        return loggerSeverity >= 0 ? loggerSeverity : hasOnlyPriority() ? priority : level.severity();
    }

    private boolean hasOnlyPriority() {
        return isOfSyslog && has(Field.PRIORITY) && !hasLevel();
    }

    /// The [Slice] of [#texts] with the level as it is written; empty if the severity number says all.
    private long levelText() {
        boolean hasText = has(Field.SEVERITY) && (loggerSeverity >= 0 || !level.isSeverityNumber());
        return hasText ? text[Field.SEVERITY.ordinal()] : hasOnlyPriority() ? text[Field.PRIORITY.ordinal()] : 0;
    }

    /// Forgets what the members so far say about the meaning of a level.
    void forgetLevel() {
        marks &= TransportMarks.STREAM;
        level.clear();
        ranks[Field.SEVERITY_NUMBER.ordinal()] = NO_VALUE;
    }

    /// Takes the logger's level if a transport has written its own into the same object, and returns whether it did.
    boolean preferLevelOfLogger() throws MalformedRequestException {
        if (!TransportMarks.setsLevel(marks) || !level.hidesLevelOfLogger()) {
            return false;
        }
        byte[] written = level.loggerText.getBytes(UTF_8);
        loggerSeverity = level.loggerSeverity;
        setText(Field.SEVERITY, written, Slice.of(0, written.length));
        return true;
    }

    /// Takes the transport's time from the current object if the logger's is missing, or is the same in a local zone.
    /// Returns whether it did. The position in the text is undefined afterwards.
    boolean preferTimeOfTransport() throws MalformedRequestException {
        long nanos = LogTimeParser.NONE;
        if (!has(Field.TIME) && unreadTimeAt != 0 && TransportMarks.isAzure(marks)) {
            json.goTo(unreadTimeAt);
            nanos = times.readAmerican(texts);
        } else if (has(Field.TIME) && transportTimeAt != 0 && transportTimeAt != timeAt && isText(timeIn, timeValue)) {
            json.goTo(transportTimeAt);
            boolean isUtc = timeIn.array()[Slice.end(timeValue) - 1] == 'Z';
            long other = isUtc || json.next() == '{' ? time : times.read(texts);
            nanos = LocalTimeDetector.offsetSeconds(time, other) != 0 && isLocalBeside(other, this) ? other : nanos;
        }
        if (nanos == LogTimeParser.NONE || !acceptedTimes.test(nanos)) {
            return false;
        }
        time = nanos;
        timeValue = 0;
        ranks[Field.TIME.ordinal()] = OF_ENVELOPE;
        return true;
    }

    private boolean isLocalBeside(long transportTime, LogLineFieldCollector transport) {
        return LocalTimeDetector.isLocal(time, transportTime, transport.isOfRuntime()) && lacksZone(timeIn, timeValue);
    }

    private boolean isOfRuntime() {
        return (marks & TransportMarks.STREAM) != 0;
    }

    /// Takes a value of the line that this one wraps, unless it is doubtful, and returns whether it did.
    ///
    /// @param logger must keep its line until this one has been written
    boolean adopt(Field field, LogLineFieldCollector logger) throws MalformedRequestException {
        boolean wins = !closed.contains(field) && switch (field) {
            case SEVERITY -> logger.severity() >= (mayHaveOwnLevel() ? LogSeverities.INFO : 1)
                    || (logger.hasLevel() && !hasLevel());
            case TIME -> logger.has(field) && acceptedTimes.test(logger.time)
                    && !(has(field) && acceptedTimes.test(time) && logger.isLocalBeside(time, this));
            default -> logger.has(field);
        };
        if (!wins) {
            return false;
        }
        if (field == Field.SEVERITY) {
            loggerSeverity = Math.max(logger.severity(), 0);
            setText(field, logger.texts.array(), logger.levelText());
        } else if (field == Field.TIME) {
            setText(field, logger.timeIn.array(), logger.timeValue);
            time = logger.time;
            timeIn = texts;
            timeValue = text[field.ordinal()];
        } else if (field == Field.BODY) {
            bodyIn = logger.bodyIn;
            body = logger.body;
            bodyIsLine = logger.bodyIsLine;
            ranks[field.ordinal()] = OF_ENVELOPE;
        } else {
            setText(field, logger.texts.array(), logger.text[field.ordinal()]);
        }
        return true;
    }

    /// Takes only the time of the line that this one wraps, unless it may be a date in an application's data.
    ///
    /// @param keepsOwn whether this line's time becomes the observed time. Its digits may be what identifies a retry
    void adoptTime(LogLineFieldCollector logger, boolean keepsOwn) throws MalformedRequestException {
        long own = keepsOwn && acceptedTimes.test(time) ? time : 0;
        long delay = time - logger.time;
        boolean isDoubtful = logger.ranks[Field.TIME.ordinal()] >= LogFieldNames.PLAIN_DATE.rank();
        boolean isPlausible = delay > -MAX_SKEW_NANOS && (!isDoubtful || delay < MAX_DOUBTFUL_DELAY_NANOS);
        if (isPlausible && adopt(Field.TIME, logger) && time != own) {
            observedTime = own;
        }
    }

    private void setText(Field field, byte[] from, long value) throws MalformedRequestException {
        ranks[field.ordinal()] = OF_ENVELOPE;
        text[field.ordinal()] = Slice.of(texts.length(), Slice.length(value));
        texts.put(from, Slice.at(value), Slice.length(value));
    }

    /// Lets any other member win over those that have been taken, except over the origin.
    void giveWay() {
        origin.settle();
        for (int i = 0; i < FIELDS; i++) {
            ranks[i] = ranks[i] == NO_VALUE ? NO_VALUE : OF_ENVELOPE;
        }
    }

    /// Lets the next member of a field win over its present value.
    void giveWay(Field field) {
        ranks[field.ordinal()] = has(field) ? OF_CALLER : NO_VALUE;
        if (field == Field.SEVERITY) {
            level.giveWay();
        }
    }

    /// Whether the logger's own value fits a field, and corrects its present value. The position in the text is
    /// undefined afterwards.
    ///
    /// @param at where the value begins in the text
    /// @param in has the value as an AnyValue
    boolean isCorrectedBy(Field field, int at, ByteSink in, long value) throws MalformedRequestException {
        json.goTo(at);
        if (field == Field.BODY) {
            return isText(in, value) && Slice.length(textOf(in, value)) > 0;
        }
        if (!isText(in, value) && !Character.isDigit(json.next())) {
            return false;
        }
        if (field == Field.SEVERITY) {
            return loggerSeverity < 0 && level.differsFrom(written());
        }
        long nanos = isText(in, value) ? times.ofString(in.array(), textOf(in, value)) : times.read(texts);
        // A shipper's time is better than the same time in an unknown local zone.
        return nanos != LogTimeParser.NONE && nanos != time && acceptedTimes.test(nanos)
                && !(Math.abs(nanos - time) < MAX_DOUBTFUL_DELAY_NANOS && lacksZone(in, value));
    }

    private boolean takeTime(Name name, ByteSink in, long value) throws MalformedRequestException {
        int at = json.position();
        long nanos = json.next() == '"' ? times.ofString(in.array(), textOf(in, value)) : times.read(texts);
        if (nanos == LogTimeParser.NONE || (has(Field.TIME) && !replacesTime(name, nanos, in, value))) {
            unreadTimeAt = name.equals(LogFieldNames.PLAIN_TIME) && isText(in, value) ? at : unreadTimeAt;
            return false;
        }
        if (isGuessedObject && lacksZone(in, value)) {
            return false;
        }
        time = nanos;
        timeAt = at;
        timeIn = in;
        timeValue = value;
        boolean isInteger = in.array()[Slice.at(value)] == ValueTag.INT_VALUE
                || (isText(in, value) && placeholders.standsForNumber(in.array(), textOf(in, value)));
        if (isInteger && name.equals(LogFieldNames.PLAIN_TIME)) {
            level.seeTimeOfPino();
        }
        return true;
    }

    /// An accepted time wins over one that would be rejected, and an envelope's time over the same in a local zone.
    private boolean replacesTime(Name name, long nanos, ByteSink in, long value) {
        int rank = ranks[Field.TIME.ordinal()];
        boolean isAccepted = acceptedTimes.test(nanos);
        if (isAccepted != acceptedTimes.test(time)) {
            // An expired line that is shipped late must not look new. A runtime stamps a line when it is written.
            boolean mayBeLate = !isOfRuntime() && time - nanos < MAX_DELAY_NANOS;
            return isAccepted || (rank == OF_ENVELOPE && nanos < time && mayBeLate);
        }
        boolean isLocal =
                rank == OF_ENVELOPE && LocalTimeDetector.isLocal(nanos, time, isOfRuntime()) && lacksZone(in, value);
        return name.rank() < rank && !isLocal;
    }

    private boolean lacksZone(ByteSink in, long value) {
        return isText(in, value) && times.assumesUtc(in.array(), textOf(in, value));
    }

    private boolean takeLevel(Name name) throws MalformedRequestException {
        boolean isText = json.next() == '"';
        boolean wins = level.take(name, written(), isText);
        loggerSeverity = wins ? -1 : loggerSeverity;
        return wins;
    }

    private boolean takePriority() throws MalformedRequestException {
        int severity = LogSeverities.ofName(written());
        priority = severity == LogSeverities.UNKNOWN ? priority : severity;
        return severity != LogSeverities.UNKNOWN;
    }

    private boolean takeBody(Name name, int end, ByteSink in, long value) {
        if (Slice.length(value) == 0 || name.guarded() && !isText(in, value)) {
            return false;
        }
        bodyAt = json.position();
        bodyEnd = end;
        bodyIn = in;
        body = value;
        bodyIsLine = name.guarded();
        return true;
    }

    private static boolean isText(ByteSink in, long value) {
        return Slice.length(value) > 0 && in.array()[Slice.at(value)] == ValueTag.STRING_VALUE;
    }

    private static long textOf(ByteSink in, long value) {
        int at = behindLength(in.array(), Slice.at(value));
        return Slice.of(at, Slice.end(value) - at);
    }

    /// Takes an id in hex. Google Cloud writes the name of the trace: `projects/shop/traces/ID`, and Python's console
    /// exporter `0xID`. A trace id of 64 bits, as Jaeger and Zipkin have them, gets zeros in front.
    private boolean takeId(int bytes, byte[] from, long written) throws MalformedRequestException {
        int id = texts.reserve(bytes);
        int end = Slice.end(written);
        for (int count = bytes; count >= SPAN_ID_BYTES; count -= SPAN_ID_BYTES) {
            int digits = end - 2 * count;
            if (digits == Slice.at(written)
                    || (digits > Slice.at(written) && (from[digits - 1] == '/' || from[digits - 1] == 'x'))) {
                Arrays.fill(texts.array(), id, id + bytes - count, (byte) 0);
                int found = HexDigits.toBytes(from, digits, texts.array(), id + bytes - count, count);
                if (found >= 0) {
                    return found > 0;
                }
            }
        }
        return false;
    }

    private boolean takeText() throws MalformedRequestException {
        json.string(texts);
        return true;
    }

    private boolean takeResource() throws MalformedRequestException {
        values.writeEntries(ResourceTag.ATTRIBUTES, resource);
        return true;
    }

    /// Reads a string or a number, appends it to [#texts] and returns it. Returns an empty text if it is too long for a
    /// level.
    private String written() throws MalformedRequestException {
        int from = texts.length();
        if (json.next() == '"') {
            json.string(texts);
        } else {
            int at = json.position();
            json.skipNumber();
            texts.put(json.bytes(), at, json.position() - at);
        }
        int length = texts.length() - from;
        if (length >= Long.BYTES) {
            return length > MAX_LEVEL_BYTES ? "" : new String(texts.array(), from, length, UTF_8);
        }
        long word = LittleEndian.getTail(texts.array(), from, length) | (long) (length + 1) << 56;
        int slot = (int) (word * 0x9E3779B97F4A7C15L >>> (Long.SIZE - LEVEL_SLOT_BITS));
        if (levelWords[slot] != word) {
            levelWords[slot] = word;
            levelTexts[slot] = new String(texts.array(), from, length, UTF_8);
        }
        return levelTexts[slot];
    }

    boolean has(Field field) {
        return ranks[field.ordinal()] != NO_VALUE;
    }

    /// The attributes of the line's resource, as KeyValues of a Resource. Call it once for a line.
    ByteSink resource() throws MalformedRequestException {
        if (has(Field.SERVICE)) {
            writeService(texts.array(), text[Field.SERVICE.ordinal()], resource);
        }
        origin.addTo(resource, 0);
        return resource;
    }

    static void writeService(byte[] in, long name, ByteSink resource) throws MalformedRequestException {
        KeyValueWriter.text(ResourceTag.ATTRIBUTES, SERVICE_NAME, Slice.of(0, SERVICE_NAME.length), in, name, resource);
    }

    private void putText(int tag, Field field, ByteSink out) throws MalformedRequestException {
        out.putField(tag, texts.array(), text[field.ordinal()]);
    }

    /// Writes the fields that a LogRecord has before its attributes.
    void writeHead(ByteSink out) throws MalformedRequestException {
        if (has(Field.TIME)) {
            out.putFixed64Field(LogTag.TIME_UNIX_NANO, time);
        }
        int severity = severity();
        if (severity > 0) {
            out.putVarintField(LogTag.SEVERITY_NUMBER, severity);
        }
        long written = levelText();
        if (Slice.length(written) > 0) {
            out.putField(LogTag.SEVERITY_TEXT, texts.array(), written);
        }
        if (has(Field.BODY)) {
            putBody(out);
        }
    }

    /// Writes the fields that a LogRecord has after its attributes.
    void writeIds(ByteSink out) throws MalformedRequestException {
        if (has(Field.TRACE_ID)) {
            putText(LogTag.TRACE_ID, Field.TRACE_ID, out);
        }
        if (has(Field.SPAN_ID)) {
            putText(LogTag.SPAN_ID, Field.SPAN_ID, out);
        }
        if (observedTime != 0) {
            out.putFixed64Field(LogTag.OBSERVED_TIME_UNIX_NANO, observedTime);
        }
    }

    /// The position of a text whose tag is at `at`, behind its length.
    private static int behindLength(byte[] from, int at) {
        int i = at + 1;
        while (from[i] < 0) {
            i++;
        }
        return i + 1;
    }

    private void putBody(ByteSink out) throws MalformedRequestException {
        byte[] from = bodyIn.array();
        int at = Slice.at(body);
        int end = Slice.end(body);
        if (!bodyIsLine) {
            out.putField(LogTag.BODY, from, body);
            return;
        }
        // Docker keeps the end of the line in the text.
        at = behindLength(from, at);
        end = LinePlaceholders.endWithoutBreak(from, at, end);
        KeyValueWriter.textValue(LogTag.BODY, from, Slice.of(at, end - at), out);
    }
}
