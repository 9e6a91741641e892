package io.openwit.loglines;

import io.openwit.columnar.bytes.Slice;
import io.openwit.encoding.ByteSink;
import io.openwit.encoding.JsonTokenizer;
import io.openwit.encoding.LargeRequestException;
import io.openwit.encoding.MalformedRequestException;
import io.openwit.rules.AttributeDropAndHashRules;
import io.openwit.rules.AttributeDropAndHashRules.Verdict;
import java.util.Set;

/// Reads objects in which a cloud exports several events. Each event becomes a row, which also gets the other members
/// of the envelope. Reused; not thread-safe.
///
/// An envelope is checked completely before its first row is written, so it gives all its rows or none.
///
/// An envelope becomes a single row if the copies of its other members would exceed their limit. It also becomes a
/// single row if a `drop` or `hash` rule names a path through its array, such as `records.properties.token`; the path
/// `properties.token` avoids that.
final class CloudLogEnvelopeReader {
    private static final byte[] NO_TEXT = {};

    /// The result of [#read] for an object that is no envelope.
    static final int NONE = -1;

    /// Limits the bytes that the envelopes of a text repeat for their events: this many, plus [#MAX_REPEATS] times the
    /// length of the text.
    static final int FREE_REPEATED_BYTES = 4 << 20;

    static final int MAX_REPEATS = 16;

    private final JsonTokenizer json;
    private final JsonToAnyValue values;
    private final LogMemberRules secrets;
    private final JsonLogLineReader line;
    private final LogLineRowWriter rows;
    private final ByteSink scratch;

    /// The members of the envelope beside its events, as a JSON object.
    private final ByteSink shared = new ByteSink(NdjsonTranscoder.MAX_LINE_BYTES + 1);

    private long repeatableBytes;
    private byte[] text = {};
    private int limit;

    /// Where the first event begins, and the number of events; 0 as long as none has been found.
    private int firstEvent;

    private int events;

    /// Whether the first event has no other mark than [LogFieldNames#COMMON_MARK].
    private boolean mayBeOfApplication;

    /// @param scratch holds values temporarily
    CloudLogEnvelopeReader(JsonTokenizer json, LogMemberRules secrets, JsonLogLineReader line, LogLineRowWriter rows,
            ByteSink scratch) {
        this.json = json;
        this.secrets = secrets;
        this.line = line;
        this.rows = rows;
        this.scratch = scratch;
        values = new JsonToAnyValue(json);
    }

    /// Begins a request with so many bytes.
    void open(int length) {
        repeatableBytes = FREE_REPEATED_BYTES + (long) MAX_REPEATS * length;
    }

    void release() {
        text = NO_TEXT;
        shared.release();
    }

    /// Checks the object at `from`. [#append] writes its rows.
    ///
    /// @param in borrowed until [#release]
    /// @param end the object must end before this position
    /// @return the position behind the object, or [#NONE]; then the position in the text is where the check ended
    int read(byte[] in, int from, int end) throws LargeRequestException {
        text = in;
        limit = end;
        events = 0;
        shared.clear();
        scratch.clear();
        try {
            if (!members(from) || events == 0 || (long) events * shared.length() > repeatableBytes) {
                return NONE;
            }
            int behind = json.position();
            if (mayBeOfApplication && shared.length() > "{}".length()) {
                return NONE;
            }
            // A message that the rules drop or hash also shows that the object is a line.
            secrets.suspend(true);
            json.open(shared.array(), 0, shared.length());
            line.read();
            json.open(text, behind, 0);
            return line.hasMessageOrLevel() ? NONE : behind;
        } catch (LargeRequestException e) {
            throw e;
        } catch (MalformedRequestException _) {
            return NONE; // the caller reads the object as a line, and reports the flaw
        } finally {
            secrets.suspend(false);
        }
    }

    private boolean members(int from) throws MalformedRequestException {
        continueAt(from);
        json.expect('{');
        shared.put('{');
        do {
            int member = json.position();
            continueAt(member);
            json.string(scratch);
            Set<String> marks =
                    LogFieldNames.marksOfEvents(LogFieldNames.plain("", scratch.array(), 0, scratch.length()));
            Verdict verdict = marks.isEmpty() ? AttributeDropAndHashRules.KEPT
                    : secrets.of(null, scratch.array(), Slice.of(0, scratch.length()));
            scratch.clear();
            json.expect(':');
            int value = json.position();
            if (events == 0 && !marks.isEmpty() && beginsEvents(marks)) {
                countEvents(value);
                if (!secrets.mayLeaveKey(verdict, value, json.position())) {
                    return false;
                }
            } else if (!share(member, value)) {
                return false;
            }
            continueAt(json.position());
        } while (json.take(','));
        json.expect('}');
        shared.put('}');
        return true;
    }

    /// Whether an array comes next whose first element is an object with one of these members.
    private boolean beginsEvents(Set<String> marks) throws MalformedRequestException {
        if (!json.take('[') || !json.take('{') || json.next() != '"') {
            return false;
        }
        mayBeOfApplication = false;
        do {
            json.string(scratch);
            String name = LogFieldNames.plain("", scratch.array(), 0, scratch.length());
            scratch.clear();
            if (marks.contains(name)) {
                mayBeOfApplication = name.equals(LogFieldNames.COMMON_MARK);
                if (!mayBeOfApplication) {
                    return true;
                }
            }
            json.expect(':');
            values.skip(scratch);
        } while (json.take(','));
        return mayBeOfApplication;
    }

    private void countEvents(int array) throws MalformedRequestException {
        continueAt(array);
        json.expect('[');
        firstEvent = json.position();
        do {
            continueAt(json.position());
            if (json.next() != '{') {
                throw json.malformed("an event is no object");
            }
            values.skip(scratch);
            events++;
        } while (json.take(','));
        json.expect(']');
    }

    /// @return false if the members beside the events are too long
    private boolean share(int member, int value) throws MalformedRequestException {
        json.goTo(value);
        values.skip(scratch);
        int length = json.position() - member;
        if (shared.length() + length >= NdjsonTranscoder.MAX_LINE_BYTES) {
            return false;
        }
        if (shared.length() > 1) {
            shared.put(',');
        }
        shared.put(text, member, length);
        return true;
    }

    /// Appends the rows of the envelope that [#read] has checked.
    void append(ByteSink out) throws MalformedRequestException {
        repeatableBytes -= (long) events * shared.length();
        int at = firstEvent;
        for (int i = 0; i < events; i++) {
            line.readEvent(shared, text, Slice.of(at, Math.min(limit - at, NdjsonTranscoder.MAX_LINE_BYTES)));
            json.take(',');
            at = json.position();
            rows.append(false, out);
        }
    }

    /// An envelope may have any length, but each of its parts is limited like a line.
    private void continueAt(int position) {
        json.open(text, position, Math.min(limit - position, NdjsonTranscoder.MAX_LINE_BYTES));
    }
}
