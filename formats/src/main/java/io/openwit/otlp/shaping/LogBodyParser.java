package io.openwit.otlp.shaping;

import io.openwit.encoding.ByteSink;
import io.openwit.encoding.MalformedRequestException;
import io.openwit.encoding.ProtobufReader;
import io.openwit.rules.LineMemory;
import io.openwit.rules.LineSearcher;
import io.openwit.rules.RowRules;
import io.openwit.rules.RowShaping.ParseRule;
import java.util.function.LongPredicate;

/// Reads the fields in the body of a log record, for the rule `parse`. Owned by one thread.
///
/// The format `text` finds the time and the level in the first 4 KiB of the first line. It also finds the ids in
/// Spring's `[TRACE-SPAN]` and `[app,TRACE,SPAN]` and in Python's `trace_id=TRACE span_id=SPAN`, but not in a member of
/// JSON that `drop` or `hash` hides.
///
/// A message of logfmt replaces the body only if the body has nothing but pairs. A doubtful level gives no severity
/// below INFO.
public interface LogBodyParser {
    /// Begins a request.
    ///
    /// @param rules a value that they drop or hash must keep its key
    /// @param arrivalNanos since 1970; it gives the year to a time that has none
    /// @param isAccepted whether a row with this time would be stored; another time of a body fills no column
    void open(RowRules rules, long arrivalNanos, LongPredicate isAccepted);

    /// @param logRecord a [io.openwit.columnar.bytes.Slice] of `protobuf`
    /// @param body the same for the text of its body
    /// @return false if the body does not fit the rule
    boolean parse(ParseRule rule, ProtobufReader protobuf, long logRecord, long body, LineMemory memory)
            throws MalformedRequestException;

    /// Reads the body of the last [#parse], which has fitted, again without what `redact` finds in it as a whole.
    ///
    /// @return whether that gives another record
    boolean redact(ParseRule rule, ProtobufReader protobuf, LineSearcher searcher) throws MalformedRequestException;

    /// Whether the last [#parse] may have left out a part of the body that no attribute has.
    boolean hasLostText();

    /// The offset of the zone in which the last body of [#parse] seems to be written, although it was read as UTC;
    /// otherwise 0. Only one body of a request is checked for each rule.
    int missingZoneSeconds();

    /// Appends the LogRecord that the last [#parse] or [#redact] has made to the request, and returns its slice.
    long appendLogRecord(ProtobufReader protobuf) throws MalformedRequestException;

    /// The fields of a Resource with the attributes that the last [#parse] has found for it.
    ByteSink resource();

    /// Releases the memory of the request.
    void close();
}
