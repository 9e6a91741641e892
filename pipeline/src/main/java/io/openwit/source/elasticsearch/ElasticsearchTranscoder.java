package io.openwit.source.elasticsearch;

import io.openwit.columnar.bytes.LongArrayList;
import io.openwit.columnar.bytes.Slice;
import io.openwit.encoding.ByteSink;
import io.openwit.encoding.LargeRequestException;
import io.openwit.encoding.MalformedRequestException;
import io.openwit.otlp.answer.RequestRowOutcomes;
import io.openwit.rules.RowRules;
import io.openwit.transcode.RequestListLimit;
import io.openwit.transcode.Transcoder;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/// Converts an Elasticsearch bulk request, or a single document, to OTLP. Notes for the answer what has become of each
/// action.
///
/// Design note: a document with an `_id` is recognised row by row, because most shippers group a retry differently. Its
/// content counts too, so a reused id loses no document.
public final class ElasticsearchTranscoder implements Transcoder {
    /// The answer has an item for each action, so their number and the size of the answer are limited.
    public static final int MAX_ACTIONS = 1 << 18;

    private static final RequestListLimit ACTION_LIMIT = new RequestListLimit(MAX_ACTIONS, "actions");
    static final int MAX_ANSWER_BYTES = 64 << 20;

    /// The size of an item without its index and id.
    private static final int ITEM_BYTES = 100;

    private final String index;
    private LongPredicate acceptedTimes = _ -> true;
    private final @Nullable Action single;
    private final boolean areIdsHashes;

    private final List<Action> actions = new ArrayList<>();

    /// For each action, the length of the OTLP request after it.
    private final LongArrayList ends = new LongArrayList(32);
    private final BitSet unread = new BitSet();
    private final BitSet rejected = new BitSet();
    private boolean hasAnyId;
    private long answerBytes;
    private String reasons = "";

    /// @param name `index`, `create`, `update` or `delete`
    /// @param index empty if the request names none
    /// @param id empty if the action has none
    public record Action(String name, String index, String id) {
        boolean stores() {
            return name.equals("index") || name.equals("create");
        }
    }

    /// @param index for the actions that name none; may be empty
    /// @param areIdsHashes whether the client may give one id to equal events
    public ElasticsearchTranscoder(String index, boolean areIdsHashes) {
        this(index, null, areIdsHashes);
    }

    private ElasticsearchTranscoder(String index, @Nullable Action single, boolean areIdsHashes) {
        this.areIdsHashes = areIdsHashes;
        this.index = index;
        this.single = single;
    }

    /// For a request whose body is one document.
    public static ElasticsearchTranscoder ofDocument(String index, String id) {
        return new ElasticsearchTranscoder(index, new Action("index", index, id), false);
    }

    /// The names of the actions in a bulk request. It does not read the documents.
    public static List<String> actionNames(byte[] body, int length) throws MalformedRequestException {
        List<String> names = new ArrayList<>();
        BulkRequestReader lines = new BulkRequestReader(body, length, "", RowRules.NONE, new RequestRowOutcomes());
        while (lines.nextAction()) {
            names.add(lines.action().name());
            if (names.size() > MAX_ACTIONS) {
                throw new LargeRequestException("the request has more than " + MAX_ACTIONS + " actions");
            }
        }
        return names;
    }

    @Override
    public void preferTimes(LongPredicate accepted) {
        acceptedTimes = accepted;
    }

    @Override
    public void toProtobuf(byte[] body, int length, RowRules rules, ByteSink out, RequestRowOutcomes result)
            throws MalformedRequestException {
        actions.clear();
        ends.truncate(0);
        rejected.clear();
        answerBytes = 0;
        BulkRequestReader lines = new BulkRequestReader(body, length, index, rules, result);
        lines.preferTimes(acceptedTimes);
        if (single != null) {
            lines.takeAllFor(single);
            convert(lines, out);
        }
        while (lines.nextAction()) {
            convert(lines, out);
        }
        lines.close(out);
    }

    private void convert(BulkRequestReader lines, ByteSink out) throws MalformedRequestException {
        Action action = lines.action();
        unread.set(actions.size(), !lines.document(out));
        ACTION_LIMIT.add(ends, out.length());
        actions.add(action);
        hasAnyId |= !action.id.isEmpty();
        answerBytes += ITEM_BYTES + action.index.length() + action.id.length();
        if (answerBytes > MAX_ANSWER_BYTES) {
            throw new LargeRequestException("the answer would be larger than " + MAX_ANSWER_BYTES + " bytes");
        }
    }

    @Override
    public boolean hasId(int rowEnd) {
        return hasIds() && !actions.get(actionOf(rowEnd)).id.isEmpty();
    }

    @Override
    public boolean hasIds() {
        return hasAnyId && !areIdsHashes;
    }

    @Override
    public boolean isIdentifiedAsAWhole() {
        return areIdsHashes && actions.stream().noneMatch(action -> action.id.isEmpty());
    }

    /// The first action after which the OTLP request has this length.
    private int actionOf(int rowEnd) {
        int low = 0;
        for (int high = ends.size - 1; low < high;) {
            int middle = (low + high) >>> 1;
            if (ends.get(middle) < rowEnd) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    @Override
    public void decoded(RequestRowOutcomes result) {
        reasons = result.rowReasons();
        result.rejectedRows().slices().forEach(row -> rejected.set(actionOf(Slice.end(row))));
    }

    @Override
    public long answerBytes() {
        return answerBytes;
    }

    public List<Action> actions() {
        return actions;
    }

    /// Why an action has failed; empty if it has not. Rows that the decoder has rejected share one text.
    public String failure(int i) {
        if (unread.get(i)) {
            return actions.get(i).stores() ? BulkRequestReader.NO_OBJECT : BulkRequestReader.ONLY_APPENDS;
        }
        return rejected.get(i) ? reasons : "";
    }
}
