package io.openwit.wire.otlp.loglines;

import io.openwit.wire.columnar.bytes.Slice;
import io.openwit.wire.otlp.answer.Places;
import io.openwit.wire.otlp.answer.ReadResult;
import io.openwit.wire.otlp.foreign.LongList;
import io.openwit.wire.otlp.foreign.Transcoder;
import io.openwit.wire.otlp.rules.RowRules;
import io.openwit.wire.otlp.wire.ByteSink;
import io.openwit.wire.otlp.wire.LargeRequestException;
import io.openwit.wire.otlp.wire.MalformedRequestException;
import java.util.BitSet;
import java.util.List;

/// Converts an Elasticsearch bulk request to OTLP, and notes for the answer what has become of each action.
public final class BulkTranscoder implements Transcoder {
    /// Limits the answer, which has an item for each action.
    public static final int MAX_ACTIONS = 1 << 18;

    static final List<String> ACTIONS = List.of("index", "create", "update", "delete");

    private final String index;

    /// For each action: the length of the OTLP request after it in the upper half, and its place in [#ACTIONS].
    private final LongList actions = new LongList(MAX_ACTIONS, "actions");
    private final BitSet unread = new BitSet();
    private final BitSet rejected = new BitSet();
    private boolean hasIds = true;
    private String reasons = "";

    /// @param index for the actions that name none; may be empty
    public BulkTranscoder(String index) {
        this.index = index;
    }

    @Override
    public void toProtobuf(byte[] body, int length, RowRules rules, ByteSink out, ReadResult result)
            throws MalformedRequestException {
        BulkLines lines = new BulkLines(body, length, index, rules, result);
        while (lines.nextAction()) {
            unread.set(actions.size(), !lines.document(out));
            actions.add((long) out.length() << 32 | lines.action());
            hasIds &= lines.hasId();
        }
        lines.close(out);
    }

    @Override
    public void decoded(ReadResult result) throws MalformedRequestException {
        reasons = result.rowReasons();
        if (result.rejected() > Places.MAX) {
            throw new LargeRequestException(
                    "more than " + Places.MAX + " documents of the request are rejected: " + result.firstReason());
        }
        Places rows = result.rejectedRows();
        rows.sort();
        int action = 0;
        for (int i = 0; i < rows.count(); i++) {
            while (actions.get(action) >>> 32 < Slice.end(rows.slice(i))) {
                action++;
            }
            rejected.set(action);
        }
    }

    @Override
    public boolean hasIds() {
        return hasIds;
    }

    public int actions() {
        return actions.size();
    }

    public String action(int i) {
        return ACTIONS.get((int) actions.get(i));
    }

    /// Why an action has failed; empty if it has not. Rows that the decoder has rejected share one text.
    public String failure(int i) {
        if (unread.get(i)) {
            return BulkLines.stores((int) actions.get(i)) ? BulkLines.NO_OBJECT : BulkLines.ONLY_APPENDS;
        }
        return rejected.get(i) ? reasons : "";
    }
}
