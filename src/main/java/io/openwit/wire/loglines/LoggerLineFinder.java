package io.openwit.wire.loglines;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.openwit.wire.columnar.bytes.Slice;
import io.openwit.wire.encoding.ByteSink;
import io.openwit.wire.encoding.JsonTokenizer;
import io.openwit.wire.encoding.MalformedRequestException;
import io.openwit.wire.loglines.LogFieldNameCache.Key;
import io.openwit.wire.loglines.LogFieldNames.Field;
import io.openwit.wire.loglines.LogFieldNames.Name;
import io.openwit.wire.rules.AttributeDropAndHashRules.Verdict;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// Finds the line of a logger inside a line that has no logger's level. Reused; not thread-safe.
///
/// It looks in the members that [TransportMarks#carriers] names, in the objects, and in the message. A second
/// [JsonLogLineReader] reads what it finds like any line, and so unwraps it further. The outer line adopts the result.
final class LoggerLineFinder {
    /// So many members of a line are tried.
    private static final int MAX_MEMBERS = 32;

    /// A line inside so many others is not unwrapped further.
    private static final int MAX_DEPTH = 4;

    private static final Set<Field> OF_RESOURCE = EnumSet.of(Field.SERVICE, Field.RESOURCE);

    /// A search for a level saves the work for these fields.
    private static final Set<Field> NOT_SEARCHED =
            EnumSet.complementOf(EnumSet.range(Field.SEVERITY, Field.BODY));

    /// rsyslog keeps the space after the tag, and the cookie of structured messages.
    private static final Pattern PREFIX = Pattern.compile(" ?(?:@cee: ?)?(?=\\{)");

    private static final int MAX_PREFIX_BYTES = " @cee: {".length();

    private final JsonLogLineReader line;
    private final LogLineFieldCollector fields;
    private final JsonTokenizer json;
    private final JsonToAnyValue values;
    private final SecretLogMemberFinder secrets;
    private final LogFieldNameCache keys = new LogFieldNameCache();
    private final ByteSink scratch;
    private final int maxBytes;
    private final int depth;
    private final List<Member> members = new ArrayList<>();
    private @Nullable JsonLogLineReader wrapped;

    /// Whether [#findShippedLine] has found that the message neither is nor wraps a line.
    private boolean isMessageOrdinary;

    /// An object or a string from `at` to `end` of `text`.
    private record Member(Key key, byte[] text, int at, int end) {
        boolean isObject() {
            return text[at] == '{';
        }

        byte[] copy() {
            return Arrays.copyOfRange(text, at, end);
        }
    }

    LoggerLineFinder(JsonLogLineReader line, JsonTokenizer json, SecretLogMemberFinder secrets, int maxBytes,
            int depth) {
        this.line = line;
        this.json = json;
        this.secrets = secrets;
        this.maxBytes = maxBytes;
        this.depth = depth;
        fields = line.fields;
        values = new JsonToAnyValue(json);
        scratch = new ByteSink(maxBytes);
    }

    void clear() {
        isMessageOrdinary = false;
        members.clear();
    }

    void release() {
        members.clear();
        scratch.trim();
        if (wrapped != null) {
            wrapped.release();
        }
    }

    /// Notes the member whose value begins at `at` and has just been read.
    void note(Key key, int at) {
        int first = json.bytes()[at];
        // A text under `schema` names the schema of a database.
        fields.marks |= first == '"' ? key.mark & ~TransportMarks.SCHEMA : key.mark;
        boolean mayCarry = first == '{' || (first == '"' && (key.mark & TransportMarks.CARRIERS) != 0);
        if (mayCarry && key.written.length > 0 && members.size() < MAX_MEMBERS) {
            members.add(new Member(key, json.bytes(), at, json.position()));
        }
    }

    /// The text of the message, if it is a line and the outermost line has no level at all, as with Docker. The
    /// caller reads both as one line, so the logger also gives the service, and the rules see its members.
    byte @Nullable [] findShippedLine(boolean needsLevel) throws MalformedRequestException {
        if (depth > 0 || fields.hasLevel()) {
            return null;
        }
        byte[] text = fields.wrappedLine();
        if (text.length == 0 || text[0] != '{') {
            return null;
        }
        JsonLogLineReader inner = read(text, null, false, NOT_SEARCHED);
        if (inner != null && (!needsLevel || inner.fields.hasLevel())) {
            return text;
        }
        if (inner != null) {
            inner.unwrap(true);
        }
        isMessageOrdinary = inner == null || !inner.fields.hasLevel();
        return null;
    }

    void find() throws MalformedRequestException {
        if (depth == MAX_DEPTH || isMessageOrdinary || (line.hasMessage() && fields.hasLevelOfLogger())) {
            return;
        }
        scratch.clear();
        int carriers = fields.bodyAt != 0 || line.hasOwn(Field.BODY) || fields.hasLevelOfLogger() ? 0
                : TransportMarks.carriers(fields.marks);
        for (Member member : members) {
            if ((member.key.mark & carriers) != 0 && adoptCarried(member)) {
                return;
            }
        }
        for (Member member : members) {
            if (member.isObject() && (member.key.mark & carriers) == 0 && adoptGuessed(member)) {
                return;
            }
        }
        byte[] text = fields.wrappedLine();
        if (text.length > 0) {
            Matcher prefix = PREFIX.matcher(new String(text, 0, Math.min(text.length, MAX_PREFIX_BYTES), ISO_8859_1));
            int from = prefix.lookingAt() ? prefix.end() : 0;
            adoptText(text, from == 0 ? text : Arrays.copyOfRange(text, from, text.length), carriers != 0);
        }
    }

    /// Reads a member that remains an attribute, and returns whether it has a logger's line. A text that may be the
    /// message itself only becomes the body.
    private boolean adoptCarried(Member member) throws MalformedRequestException {
        Verdict verdict = open(member);
        if (verdict == null || (!member.isObject() && secrets.needKey(verdict, member.at, member.end))) {
            return false;
        }
        if (member.isObject()) {
            return adopt(unwrap(member.copy(), verdict, false), false);
        }
        int from = scratch.length();
        if (member.key.mark != TransportMarks.PROPERTIES) {
            values.write(scratch);
            fields.take(LogFieldNames.weakest(Field.BODY), member.at, scratch, Slice.of(from, scratch.length() - from));
            return false;
        }
        json.string(scratch);
        byte[] text = Arrays.copyOfRange(scratch.array(), from, scratch.length());
        boolean hasSingleQuotes = text.length > 1 && text[1] == '\'';
        return adoptText(text, hasSingleQuotes ? SingleQuotedJson.of(text, 0, text.length).repaired() : text, true);
    }

    /// @param object the text as JSON
    /// @param isCarried any application may log JSON as its message, so another text needs a known level
    private boolean adoptText(byte[] text, byte[] object, boolean isCarried) throws MalformedRequestException {
        JsonLogLineReader inner = unwrap(object, null, false);
        return inner != null && (isCarried || inner.fields.severity() > 0) && adopt(inner,
                (!isCarried && secrets.needWholeBody(object, !line.isBody)) || secrets.needContext(text, object));
    }

    /// Shippers put a logger's object in the message, or under a key of the user's choice.
    private boolean adoptGuessed(Member member) throws MalformedRequestException {
        if (line.hasOwn(Field.BODY)) {
            if (member.at != fields.bodyAt || !hasLevelAndMessage(member)) {
                return false;
            }
            byte[] object = member.copy();
            JsonLogLineReader inner = unwrap(object, null, false);
            return inner != null && inner.fields.severity() > 0
                    && adopt(inner, secrets.needWholeBody(object, false) || secrets.needContext(object, object));
        }
        // The line's level or message may come from another object, as `error.message` does.
        boolean isOutranked = (line.hasMessage() || fields.hasLevelOfLogger()) && !member.key.hasMembers;
        if (isOutranked || !(open(member) instanceof Verdict verdict) || !hasLevelAndMessage(member)) {
            return false;
        }
        adopt(unwrap(member.copy(), verdict, true), false);
        return true;
    }

    /// @param staysWhole whether the operator's rules need the inner line as it was sent; it gives only its level then
    /// @return whether the inner line has a message
    private boolean adopt(@Nullable JsonLogLineReader inner, boolean staysWhole) throws MalformedRequestException {
        // Applications have numbered levels of their own.
        if (inner == null || !(inner.hasMessage() || inner.fields.hasLevelInWords())) {
            return false;
        }
        if (staysWhole) {
            fields.adopt(Field.SEVERITY, inner.fields);
        } else {
            line.adopt(inner);
        }
        return inner.hasMessage();
    }

    /// Moves to the value of a member, and returns the verdict on its key; null if the rules hide the value.
    private @Nullable Verdict open(Member member) {
        json.open(member.text, member.at, member.end - member.at);
        long key = Slice.of(0, member.key.written.length);
        Verdict verdict = secrets.of(line.lineOwner, member.key.written, key);
        boolean isHidden = verdict.isSecret() || secrets.namesSecret(member.key.written, key);
        return isHidden || secrets.isUndeclared(member.key.written, key) ? null : verdict;
    }

    private boolean hasLevelAndMessage(Member object) throws MalformedRequestException {
        boolean hasLevel = false;
        boolean hasMessage = false;
        // Applications have numbered levels of their own.
        boolean isOfLogger = false;
        int from = scratch.length();
        json.open(object.text, object.at, object.end - object.at);
        for (boolean more = json.begins('{', '}'); more; more = json.continues('}')) {
            json.string(scratch);
            json.expect(':');
            Key key = keys.of("", scratch.array(), from, scratch.length() - from);
            scratch.truncate(from);
            isOfLogger |= key.isOfPino;
            if (key.name instanceof Name known) {
                boolean isLevel = known.field() == Field.SEVERITY && !known.guarded();
                hasLevel |= isLevel;
                isOfLogger |= isLevel && json.next() == '"';
                hasMessage |= known.field() == Field.BODY && json.next() == '"';
            }
            values.skip(scratch);
        }
        return hasLevel && hasMessage && isOfLogger;
    }

    private @Nullable JsonLogLineReader unwrap(byte[] object, @Nullable Verdict owner, boolean isGuess)
            throws MalformedRequestException {
        JsonLogLineReader inner = read(object, owner, isGuess, OF_RESOURCE);
        if (inner != null) {
            inner.unwrap(true);
        }
        return inner;
    }

    /// @return null if the text is no JSON object
    private @Nullable JsonLogLineReader read(byte[] object, @Nullable Verdict owner, boolean isGuess, Set<Field> closed)
            throws MalformedRequestException {
        if (wrapped == null) {
            wrapped = new JsonLogLineReader(json, secrets, maxBytes, depth + 1);
        }
        wrapped.readAsBody(closed, fields.times.zone(), false);
        wrapped.preferTimes(fields.acceptedTimes);
        wrapped.lineOwner = owner;
        wrapped.fields.isGuessedObject = isGuess;
        return wrapped.readWhole(object, Slice.of(0, object.length)) ? wrapped : null;
    }
}
