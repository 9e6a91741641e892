package io.openwit.wire.otlp.answer;

import java.util.Arrays;
import java.util.stream.Collectors;

/// Counts the accepted, mended and rejected rows of one request. Reused; not thread-safe.
public final class ReadResult {
    private static final RejectReason[] REJECT_REASONS = RejectReason.values();
    private static final MendReason[] MEND_REASONS = MendReason.values();
    private static final String UNDECLARED_CHARSET = "check the charset in Content-Type: invalid UTF-8 became U+FFFD";

    private final long[] rejectedBy = new long[REJECT_REASONS.length];
    private final long[] mendedBy = new long[MEND_REASONS.length];
    private long rows;
    private long rejected;
    private final long[] markedRejects = new long[REJECT_REASONS.length];
    private final long[] markedMends = new long[MEND_REASONS.length];
    private long markedRows;
    private long markedRejected;
    private int markedPlaces;
    private String firstReason = "";
    private String advice = "";

    /// Further texts of a reason are left out when they have this many characters together.
    private static final int MAX_DETAIL_CHARS = 2_000;

    /// For each reason: the texts of the rows that were rejected for it, each text once.
    private final String[] details = new String[REJECT_REASONS.length];

    /// Positions of rejected rows in the protobuf, and of rejected lines in the text.
    private final Places rejectedRows = new Places();

    private final Places rejectedLines = new Places();

    /// Number of rows written to columns.
    public long rows() {
        return rows;
    }

    /// Number of rows rejected for their content.
    public long rejected() {
        return rejected;
    }

    /// The reason of the first rejected row, for the client; empty if no row was rejected.
    public String firstReason() {
        return firstReason;
    }

    /// What the client is told about rows that were rejected, or have lost data; empty if there is nothing to tell.
    public String notice() {
        return notice(false);
    }

    /// @param isText whether the request came as a text, in which invalid UTF-8 is probably another charset
    public String notice(boolean isText) {
        StringBuilder notice = new StringBuilder(firstReason);
        notice.append(notice.isEmpty() || advice.isEmpty() ? "" : "; ").append(advice);
        for (MendReason reason : MEND_REASONS) {
            String told = isText && reason == MendReason.UTF8 ? UNDECLARED_CHARSET : reason.notice();
            if (mended(reason) > 0 && !told.isEmpty()) {
                notice.append(notice.isEmpty() ? "" : "; ")
                        .append(told)
                        .append(" in ")
                        .append(mended(reason))
                        .append(mended(reason) == 1 ? " row" : " rows");
            }
        }
        return notice.toString();
    }

    /// Adds to the [#notice] how the client should have sent its request.
    public void advise(String how) {
        advice = how;
    }

    /// Replaces the text of a reason, if a transcoder knows better than the decoder why rows were rejected.
    public void explain(RejectReason reason, String detail) {
        details[reason.ordinal()] = detail;
        firstReason = firstReason.equals(reason.text()) ? detail : firstReason;
    }

    public long rejected(RejectReason reason) {
        return rejectedBy[reason.ordinal()];
    }

    /// What was wrong with the rows that were rejected for a reason: each different text once, with `; ` between them.
    public String detail(RejectReason reason) {
        return rejected(reason) == 0 ? reason.text() : details[reason.ordinal()];
    }

    /// The reasons for which rows were rejected, without those of invalid lines.
    public String rowReasons() {
        return Arrays.stream(RejectReason.values())
                .filter(reason -> reason != RejectReason.LINE_INVALID && rejected(reason) > 0)
                .map(this::detail)
                .collect(Collectors.joining("; "));
    }

    /// Number of accepted rows in which something was mended for this reason.
    public long mended(MendReason reason) {
        return mendedBy[reason.ordinal()];
    }

    /// Saves the current state for [#backToMark].
    public void mark() {
        System.arraycopy(rejectedBy, 0, markedRejects, 0, rejectedBy.length);
        System.arraycopy(mendedBy, 0, markedMends, 0, mendedBy.length);
        markedRows = rows;
        markedRejected = rejected;
        markedPlaces = rejectedRows.count();
    }

    /// Restores the state from before the last request was read.
    public void backToMark() {
        System.arraycopy(markedRejects, 0, rejectedBy, 0, rejectedBy.length);
        System.arraycopy(markedMends, 0, mendedBy, 0, mendedBy.length);
        rows = markedRows;
        rejected = markedRejected;
        firstReason = rejected == 0 ? "" : firstReason;
        rejectedRows.truncate(markedPlaces);
    }

    public void clear() {
        Arrays.fill(rejectedBy, 0);
        Arrays.fill(mendedBy, 0);
        rows = 0;
        rejected = 0;
        firstReason = "";
        advice = "";
        rejectedRows.truncate(0);
        rejectedLines.truncate(0);
    }

    public Places rejectedRows() {
        return rejectedRows;
    }

    public Places rejectedLines() {
        return rejectedLines;
    }

    public void reject(RejectReason reason, long count) {
        reject(reason, count, reason.text());
    }

    /// @param detail text for the client, instead of the reason's own text
    public void reject(RejectReason reason, long count, String detail) {
        if (count > 0 && rejected == 0) {
            firstReason = detail;
        }
        if (count > 0) {
            note(reason, detail);
        }
        rejectedBy[reason.ordinal()] += count;
        rejected += count;
    }

    private void note(RejectReason reason, String detail) {
        int at = reason.ordinal();
        if (rejectedBy[at] == 0) {
            details[at] = detail;
        } else if (details[at].length() < MAX_DETAIL_CHARS && !details[at].contains(detail)) {
            details[at] += "; " + detail;
        }
    }

    /// @param mends for each row, one bit for each [MendReason]
    public void accept(int[] mends, int count) {
        rows += count;
        for (int i = 0; i < count; i++) {
            for (int left = mends[i]; left != 0; left &= left - 1) {
                mendedBy[Integer.numberOfTrailingZeros(left)]++;
            }
        }
    }
}
