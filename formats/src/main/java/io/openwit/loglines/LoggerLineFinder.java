package io.openwit.loglines;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.openwit.columnar.bytes.Slice;
import io.openwit.encoding.ByteSink;
import io.openwit.encoding.JsonTokenizer;
import io.openwit.encoding.MalformedRequestException;
import io.openwit.loglines.LogFieldNameCache.Key;
import io.openwit.loglines.LogFieldNames.Field;
import io.openwit.loglines.LogFieldNames.Name;
import io.openwit.rules.AttributeDropAndHashRules.Verdict;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Finds the line of a logger inside a line that has no logger's level. Reused; not thread-safe.
///
/// It looks in the members that [TransportMarks#carriers] names, in the objects, and in the message. A second
/// [JsonLogLineReader] reads what it finds like any line, and so unwraps it further. The outer line adopts the result.
///
/// Syslog and the clouds add a level of their own to each line. If a schema, `parse` or `type_conflicts: reject`
/// applies to such a line, the row takes only the inner level, and its message stays whole.
///
/// A JSON line without a level, such as one of an access log, stays whole in the message of a shipper or of Docker. The
/// row gets that line's time, unless the time is more than a minute after the transport's or the node would reject it.
final class LoggerLineFinder {
    /// So many members of a line are tried.
    private static final int MAX_MEMBERS = 32;

    /// A line inside so many others is not unwrapped further.
    private static final int MAX_DEPTH = 4;

    private static final Set<Field> OF_RESOURCE = EnumSet.of(Field.SERVICE, Field.RESOURCE);

    /// A search for a level and a time saves the work for these fields.
    private static final Set<Field> NOT_SEARCHED = EnumSet.complementOf(EnumSet.range(Field.TIME, Field.BODY));

    private static final byte[] COOKIE = "@cee:".getBytes(ISO_8859_1);

    private final JsonLogLineReader line;
    private final LogLineFieldCollector fields;
    private final JsonTokenizer json;
    private final JsonToAnyValue values;
    private final LogMemberRules secrets;
    private final LogFieldNameCache keys = new LogFieldNameCache();
    private final ByteSink scratch;
    private final int maxBytes;
    private final int depth;
    private final List<Member> members = new ArrayList<>();
    private @Nullable JsonLogLineReader wrapped;
    private int objectAt;

    /// Whether [#isShippedLine] has found that the message neither is nor wraps a line.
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

    LoggerLineFinder(JsonLogLineReader line, JsonTokenizer json, LogMemberRules secrets, int maxBytes,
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

    /// Where the object begins in a text that may be a logger's line; negative in any other text. rsyslog keeps the
    /// space after the tag, and the cookie of structured messages.
    static int startOfObject(byte[] text, int length) {
        int at = length > 0 && text[0] == ' ' ? 1 : 0;
        int afterCookie = at + COOKIE.length;
        if (afterCookie < length && text[at] == '@' && Arrays.equals(text, at, afterCookie, COOKIE, 0, COOKIE.length)) {
            at = text[afterCookie] == ' ' ? afterCookie + 1 : afterCookie;
        }
        return at < length && text[at] == '{' ? at : -1;
    }

    /// Begins the object at a position.
    void begin(int at) {
        objectAt = at;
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

    /// The text of the message, if it begins like an object and the outermost line has no level at all, as with Docker.
    byte @Nullable [] mayBeShippedLine() {
        if (depth > 0 || fields.hasLevel()) {
            return null;
        }
        byte[] text = fields.wrappedLine();
        return text.length > 0 && text[0] == '{' ? text : null;
    }

    /// Whether such a message is a logger's line. The caller then reads both as one line, so the logger also gives the
    /// service, and the rules see its members.
    boolean isShippedLine(byte[] text, boolean needsLevel) throws MalformedRequestException {
        JsonLogLineReader inner = read(text, null, false, NOT_SEARCHED);
        if (inner != null && (!needsLevel || inner.fields.hasLevel())) {
            return true;
        }
        if (inner != null) {
            inner.unwrap(true);
        }
        isMessageOrdinary = inner == null || !inner.fields.hasLevel();
        if (inner != null && isMessageOrdinary) {
            adoptOnlyTime(inner);
        }
        return false;
    }

    /// A line without a level, such as one of an access log, stays whole. Its time replaces the time of shipping.
    private void adoptOnlyTime(JsonLogLineReader inner) throws MalformedRequestException {
        if (fields.has(Field.TIME)) {
            fields.adoptTime(inner.fields, !line.members.isBody);
        }
    }

    void find() throws MalformedRequestException {
        if (depth == MAX_DEPTH || isMessageOrdinary || (line.hasMessage() && fields.hasLevelOfLogger())) {
            return;
        }
        scratch.clear();
        int carriers = fields.bodyAt != 0 || line.members.hasOwn(Field.BODY) || fields.hasLevelOfLogger() ? 0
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
        int from = startOfObject(text, text.length);
        if (from >= 0) {
            adoptText(from == 0 ? text : Arrays.copyOfRange(text, from, text.length), carriers != 0);
        }
    }

    /// Reads a member that remains an attribute, and returns whether it has a logger's line. A text that may be the
    /// message itself only becomes the body.
    private boolean adoptCarried(Member member) throws MalformedRequestException {
        Verdict verdict = open(member);
        if (verdict == null || (!member.isObject() && !secrets.mayLeaveKey(verdict, member.at, member.end))) {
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
        return startOfObject(text, text.length) >= 0
                && adoptText(
                        SingleQuotedJson.begins(text) ? SingleQuotedJson.of(text, 0, text.length).repaired() : text,
                        true);
    }

    /// @param isCarried any application may log JSON as its message, so another text needs a known level
    private boolean adoptText(byte[] object, boolean isCarried) throws MalformedRequestException {
        JsonLogLineReader inner = unwrap(object, null, false);
        if (inner != null && !inner.fields.hasLevel() && !isCarried && !fields.hasLevelOfLogger()) {
            adoptOnlyTime(inner);
        }
        return inner != null && (isCarried || inner.fields.severity() > 0)
                && adopt(inner, !isCarried && !secrets.mayCutBody(object, !line.members.isBody));
    }

    /// Shippers put a logger's object in the message, or under a key of the user's choice.
    private boolean adoptGuessed(Member member) throws MalformedRequestException {
        if (line.members.hasOwn(Field.BODY)) {
            if (member.at != fields.bodyAt || !hasLevelAndMessage(member)) {
                return false;
            }
            byte[] object = member.copy();
            JsonLogLineReader inner = unwrap(object, null, false);
            return inner != null && inner.fields.severity() > 0
                    && adopt(inner, !secrets.mayCutBody(object, false) || !secrets.mayUncoverKeys(object));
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
    private @Nullable Verdict open(Member member) throws MalformedRequestException {
        json.open(member.text, member.at, member.end - member.at);
        long key = Slice.of(0, member.key.written.length);
        Verdict verdict = secrets.of(line.members.lineOwner, member.key.written, key);
        return secrets.mayOpen(verdict, member.key.written, member.text, objectAt) ? verdict : null;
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
        wrapped.members.lineOwner = owner;
        wrapped.fields.isGuessedObject = isGuess;
        return wrapped.readWhole(object, Slice.of(0, object.length)) ? wrapped : null;
    }
}
