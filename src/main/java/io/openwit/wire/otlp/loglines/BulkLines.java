package io.openwit.wire.otlp.loglines;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.wire.columnar.bytes.Slice;
import io.openwit.wire.otlp.answer.ReadResult;
import io.openwit.wire.otlp.answer.RejectReason;
import io.openwit.wire.otlp.foreign.TextFields;
import io.openwit.wire.otlp.json.TextStart;
import io.openwit.wire.otlp.rules.RowRules;
import io.openwit.wire.otlp.wire.ByteSink;
import io.openwit.wire.otlp.wire.JsonText;
import io.openwit.wire.otlp.wire.MalformedRequestException;
import io.openwit.wire.otlp.wire.Tags.LogTag;
import java.util.Arrays;

/// Reads the pairs of lines in a bulk request: an action, and a document that [LogLine] reads. Not thread-safe.
///
/// Source: Elasticsearch reference, "Bulk API".
final class BulkLines {
    static final String NO_OBJECT = "the document " + NdjsonTranscoder.NO_OBJECT;
    static final String ONLY_APPENDS = "only the actions index and create are supported";

    private static final int UPDATE = BulkTranscoder.ACTIONS.indexOf("update");
    private static final int DELETE = BulkTranscoder.ACTIONS.indexOf("delete");

    private final JsonText json = JsonText.ofLogLines();
    private final JsonValues values = new JsonValues(json);
    private final LogRequest records = new LogRequest();
    private final ByteSink scratch = new ByteSink(NdjsonTranscoder.MAX_LINE_BYTES);
    private final LogLine document;
    private final byte[] body;
    private final int length;
    private final byte[] index;
    private final ReadResult result;

    /// The current line.
    private int from;
    private int to;
    private int number;

    /// The last action: its line, its place in [BulkTranscoder#ACTIONS], and the attributes that it gives.
    private long actionLine;
    private int action;
    private final ByteSink attributes = new ByteSink(NdjsonTranscoder.MAX_LINE_BYTES);
    private boolean hasId;

    BulkLines(byte[] body, int length, String index, RowRules rules, ReadResult result)
            throws MalformedRequestException {
        this.body = body;
        this.length = length;
        this.index = index.getBytes(UTF_8);
        this.result = result;
        LineSecrets secrets = new LineSecrets(json);
        secrets.rules(rules);
        document = new LogLine(json, secrets, NdjsonTranscoder.MAX_GROWTH * NdjsonTranscoder.MAX_LINE_BYTES);
        document.takeHosts();
        to = TextStart.open(body, 0, length) - 1;
    }

    static boolean stores(int action) {
        return action != UPDATE && action != DELETE;
    }

    /// @return false at the end of the request
    /// @throws MalformedRequestException the line is not an action, so the pairs cannot be told apart
    boolean nextAction() throws MalformedRequestException {
        do {
            if (!nextLine()) {
                return false;
            }
        } while (json.next() < 0);
        if (!Arrays.equals(body, from, to, body, Slice.at(actionLine), Slice.end(actionLine))) {
            try {
                readAction();
            } catch (MalformedRequestException e) {
                throw new MalformedRequestException(
                        "line " + number + " is not an action such as {\"create\":{}}: " + e.getMessage(), e);
            }
            actionLine = Slice.of(from, to - from);
        }
        return true;
    }

    int action() {
        return action;
    }

    boolean hasId() {
        return hasId;
    }

    /// Appends the document of the action as a record, or rejects it.
    ///
    /// @return whether there is a record
    boolean document(ByteSink out) throws MalformedRequestException {
        if (action != DELETE && !nextLine()) {
            throw new MalformedRequestException("the action in line " + number + " has no document");
        }
        String problem = stores(action) ? readDocument() : ONLY_APPENDS;
        if (problem.isEmpty()) {
            document.unwrap(true);
            document.add(attributes);
            records.append(document, out);
        } else {
            result.reject(RejectReason.LINE_INVALID, 1, "line " + number + ": " + problem);
            result.rejectedLines().add(Slice.of(from, to - from));
        }
        return problem.isEmpty();
    }

    void close(ByteSink out) {
        records.close(out);
    }

    private boolean nextLine() {
        if (to + 1 >= length) {
            return false;
        }
        from = to + 1;
        to = JsonText.endOfLine(body, from, length);
        number++;
        json.open(body, from, to - from);
        return true;
    }

    private void readAction() throws MalformedRequestException {
        attributes.clear();
        hasId = false;
        boolean hasIndex = false;
        json.expect('{');
        action = BulkTranscoder.ACTIONS.indexOf(name());
        if (action < 0) {
            throw json.malformed("expected one of " + BulkTranscoder.ACTIONS);
        }
        for (boolean more = json.begins('{', '}'); more; more = json.continues('}')) {
            switch (name()) {
                case "_index" -> hasIndex |= attribute("_index");
                case "_id" -> hasId |= attribute("_id");
                default -> values.skip(scratch);
            }
        }
        json.expect('}');
        json.expectEnd();
        if (!hasIndex && index.length > 0) {
            TextFields.attribute(LogTag.ATTRIBUTES, "_index", index, Slice.of(0, index.length), attributes);
        }
    }

    private String name() throws MalformedRequestException {
        scratch.clear();
        json.string(scratch);
        json.expect(':');
        return TextFields.string(scratch.array(), Slice.of(0, scratch.length()));
    }

    /// Reads a string or a number as an attribute; returns false for `null` and the empty string.
    private boolean attribute(String key) throws MalformedRequestException {
        scratch.clear();
        if (json.next() == '"') {
            json.string(scratch);
        } else if (!json.takeNull()) {
            byte[] digits = json.numberText().getBytes(UTF_8);
            scratch.put(digits, 0, digits.length);
        }
        if (scratch.length() > 0) {
            TextFields.attribute(LogTag.ATTRIBUTES, key, scratch.array(), Slice.of(0, scratch.length()), attributes);
        }
        return scratch.length() > 0;
    }

    /// @return why the line is not a document; empty if it is one
    private String readDocument() {
        if (to - from > NdjsonTranscoder.MAX_LINE_BYTES) {
            return NO_OBJECT;
        }
        try {
            document.read();
            json.expectEnd();
            return "";
        } catch (MalformedRequestException e) {
            return NO_OBJECT + ": " + e.getMessage();
        }
    }
}
