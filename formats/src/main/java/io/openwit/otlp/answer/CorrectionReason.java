package io.openwit.otlp.answer;

import java.util.Locale;

/// What was corrected in a row that is kept. A row counts once for each reason.
public enum CorrectionReason {
    /// Invalid UTF-8 was replaced by U+FFFD.
    UTF8("invalid UTF-8 became U+FFFD", "invalid UTF-8 became U+FFFD"),
    /// A trace id or span id of a log record, a link or an exemplar has the wrong length or is all zero. It is stored
    /// as null.
    IDS("an invalid trace id or span id was cleared"),
    /// The parent id of a span has the wrong length or is all zero. It is stored as null.
    PARENT_ID("an invalid parent id was cleared"),
    /// The `observed_time` of a log record was 0. It is stored as the time of arrival.
    OBSERVED_TIME("a log record without an observed time got the time of its arrival"),
    /// Both times of a span were 0. Its start is stored as the time of arrival.
    START_TIME("a span without times got the time of its arrival as its start"),
    /// A span ends before it starts. It is stored as received.
    END_BEFORE_START("a span ends before it starts, and is stored as sent"),
    /// A time is too far from the time of arrival, or after the year 2262. It is stored as null. Another time, or the
    /// arrival of a log record without a time, says when the row happened.
    TIME_OUT_OF_RANGE("a time out of range was cleared", "times out of range were cleared"),
    /// The counts, buckets, bounds or sum of a histogram contradict each other. They are stored as received.
    BUCKETS_INVALID("a histogram contradicts itself, and is stored as sent"),
    /// A metric has an unspecified aggregation temporality. It is stored as 0.
    TEMPORALITY_UNSPECIFIED("a metric does not say its temporality, and is stored as sent"),
    /// An attribute key repeats in its list. It is stored as `key#2`.
    DUPLICATE_KEY("a repeated attribute key got a number"),
    /// An attribute without a key was left out.
    EMPTY_KEY("an attribute without a key was dropped", "attributes without a key were dropped"),
    /// Attributes beyond a limit were left out, or a value was cut.
    TRUNCATED("a value or attributes beyond a limit were cut", "values or attributes beyond a limit were cut");

    private final String label = name().toLowerCase(Locale.ROOT);
    private final String text;
    private final String notice;

    CorrectionReason(String text) {
        this(text, "");
    }

    CorrectionReason(String text, String notice) {
        this.text = text;
        this.notice = notice;
    }

    /// The bit of this reason in a set of reasons.
    public int bit() {
        return 1 << ordinal();
    }

    /// The value of the metric label `reason`.
    public String label() {
        return label;
    }

    /// One line that says what the gateway corrected. A dry run shows it to the client.
    public String text() {
        return text;
    }

    /// What the client is told, because it has lost data. Empty if nothing that a client could use was lost: clients
    /// log a warning for each answer with a message.
    String notice() {
        return notice;
    }
}
