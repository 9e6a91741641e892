package io.openwit.wire.otlp;

import io.openwit.base.model.Signal;
import io.openwit.wire.columnar.bytes.Slice;
import io.openwit.wire.encoding.ByteSink;
import io.openwit.wire.encoding.LargeRequestException;
import io.openwit.wire.encoding.MalformedRequestException;
import io.openwit.wire.encoding.MetricKind;
import io.openwit.wire.encoding.OtlpMessageSchemas;
import io.openwit.wire.encoding.OtlpMessageSchemas.MessageType;
import io.openwit.wire.encoding.OtlpTags.DataTag;
import io.openwit.wire.encoding.OtlpTags.EntryTag;
import io.openwit.wire.encoding.OtlpTags.RequestTag;
import io.openwit.wire.encoding.ProtobufReader;
import io.openwit.wire.otlp.answer.RejectedPositions;
import io.openwit.wire.otlp.answer.RequestRowOutcomes;
import io.openwit.wire.rules.RowContentLimits;
import io.openwit.wire.rules.RowRules;
import java.io.ByteArrayOutputStream;
import java.util.Arrays;

/// Copies the rejected rows of a request into a new request, with the resources, scopes and metrics around them.
/// Reused; not thread-safe.
public final class RejectedRowCopier {
    /// Nesting level of rows: logs and spans are in a scope, points are in the data of a metric.
    private static final int ROW_LEVEL = 2;

    private static final int DATA_LEVEL = 3;
    private static final int POINT_LEVEL = 4;

    private final RedactingRequestCopier redacted;
    private final ProtobufReader protobuf;
    private RejectedPositions places = new RejectedPositions();
    private ByteSink out = new ByteSink(1);
    private int rowLevel;
    private int maxBytes;
    private int next;
    private int copied;

    /// @param limits of the reader
    public RejectedRowCopier(RowContentLimits limits) {
        redacted = new RedactingRequestCopier(limits);
        protobuf = redacted.protobuf();
    }

    /// Sets the operator's rules for the next request. Values that they drop or hash are dropped or hashed in the copy.
    ///
    /// @param keepsHashes whether such values may already be hashes
    public void rules(RowRules rules, boolean keepsHashes) {
        redacted.rules(rules, keepsHashes);
    }

    /// Lets [#whole] also leave out the attributes of rows that a schema drops.
    public void applySchemaToWholeRequests() {
        redacted.findsRows = true;
    }

    /// Whether copies do not have all values of their requests.
    public boolean isRedacted() {
        return redacted.isNeeded();
    }

    /// Returns a request with the rejected rows of a request that has been read.
    ///
    /// @param body as passed to [OtlpReader#read]
    /// @param result the result of that call
    /// @param maxBytes no further row is copied beyond this size
    /// @return an empty array if no row could be copied
    public byte[] request(Signal signal, byte[] body, int offset, int length, RequestRowOutcomes result, int maxBytes) {
        this.maxBytes = maxBytes;
        // The rest of the last row's resource and scope may follow the limit.
        out = new ByteSink(Math.clamp((long) maxBytes + RowContentLimits.MAX_ROW_BYTES, 1, ByteSink.MAX_BYTES));
        places = result.rejectedRows();
        places.sort();
        rowLevel = signal == Signal.METRICS ? POINT_LEVEL : ROW_LEVEL;
        next = 0;
        copied = 0;
        protobuf.open(body, offset + length, length);
        try {
            if (places.count() > 0) {
                copy(OtlpMessageSchemas.request(signal), 0, offset, offset + length);
            }
            return copied == 0 ? new byte[0] : Arrays.copyOf(out.array(), out.length());
        } catch (MalformedRequestException _) {
            return new byte[0]; // the request has been read without an error, so the copy must be too large
        } finally {
            protobuf.close();
            out = new ByteSink(1);
        }
    }

    /// Number of rows in the last result of [#request] or [#lines].
    public int copied() {
        return copied;
    }

    /// Returns a copy of a well-formed request with all its rows; an empty array if it would exceed `maxBytes`.
    ///
    /// @param body as passed to [OtlpReader#read], from 0 on
    public byte[] whole(Signal signal, byte[] body, int length, int maxBytes) {
        return whole(OtlpMessageSchemas.request(signal), body, length, maxBytes);
    }

    /// Returns a copy of the attributes of a Kafka record, which are the fields of a Resource.
    public byte[] recordAttributes(byte[] fields) {
        return fields.length == 0 ? fields : whole(OtlpMessageSchemas.RESOURCE,
                Arrays.copyOf(fields, fields.length + ByteSink.SLACK_BYTES), fields.length, ByteSink.MAX_BYTES);
    }

    private byte[] whole(MessageType type, byte[] body, int length, int maxBytes) {
        ByteSink copy = new ByteSink(maxBytes);
        protobuf.open(body, length, length);
        try {
            int at = 0;
            while (at < length) {
                int behind = protobuf.skip(protobuf.head(at, length), length);
                redacted.field(type, at, behind, copy);
                at = behind;
            }
            return Arrays.copyOf(copy.array(), copy.length());
        } catch (MalformedRequestException _) {
            return new byte[0]; // the request is well formed, so the copy must be too large
        } finally {
            protobuf.close();
        }
    }

    /// Returns a copy of a text that may have lines of JSON; an empty array if it would exceed `maxBytes`.
    public byte[] text(byte[] text, int maxBytes) {
        ByteArrayOutputStream copy = new ByteArrayOutputStream();
        int from = 0;
        for (int at = 1; at <= text.length && copy.size() <= maxBytes; at++) {
            // Each object is searched anew, because the one before may have been cut off.
            if (at == text.length || (text[at] == '{' && text[at - 1] == '\n')) {
                redacted.line(text, Slice.of(from, at - from), maxBytes - copy.size(), copy);
                from = at;
            }
        }
        return copy.size() > maxBytes ? new byte[0] : copy.toByteArray();
    }

    /// @param type type of the message between `from` and `end`
    private void copy(MessageType type, int level, int from, int end) throws MalformedRequestException {
        int at = from;
        while (at < end) {
            int field = at;
            long head = protobuf.head(at, end);
            if (!leadsToRows(level, ProtobufReader.tag(head))) {
                at = protobuf.skip(head, end);
                redacted.field(type, field, at, out);
                continue;
            }
            long inner = protobuf.slice(ProtobufReader.behind(head), end);
            at = Slice.end(inner);
            // An empty row at the end of its message has the position of that end.
            boolean hasRejected = next < places.count() && Slice.at(places.slice(next)) <= at;
            // If the data of a metric is split, a part without rejected points may have the temporality.
            if (!hasRejected && level != DATA_LEVEL) {
                continue;
            }
            if (level < rowLevel) {
                copyAround(type, level, ProtobufReader.tag(head), inner);
            } else if (places.slice(next) == inner) {
                next++;
                copyRow(type, field, at);
            }
        }
    }

    /// Copies a resource, scope or metric with its rejected rows. It is left out if none of them fits.
    private void copyAround(MessageType type, int level, int tag, long content) throws MalformedRequestException {
        int before = out.length();
        int copiedBefore = copied;
        try {
            int start = out.openMessage(tag);
            copy(type.inside(tag), level + 1, Slice.at(content), Slice.end(content));
            out.closeMessage(start);
        } catch (LargeRequestException e) {
            if (level == DATA_LEVEL) {
                throw e; // the other parts of the metric are not complete without this one
            }
            copied = copiedBefore;
            while (next < places.count() && Slice.at(places.slice(next)) <= Slice.end(content)) {
                next++;
            }
        }
        if (copied == copiedBefore && level != DATA_LEVEL) {
            out.truncate(before);
        }
    }

    /// Copies a row if it fits. Hashes can be longer than their values, so only the copy tells.
    private void copyRow(MessageType type, int from, int end) throws MalformedRequestException {
        int before = out.length();
        boolean fits = before + end - from <= maxBytes;
        try {
            if (fits) {
                redacted.row(type, from, end, out);
            }
        } catch (LargeRequestException _) {
            fits = false;
        }
        if (fits && out.length() <= maxBytes) {
            copied++;
        } else {
            out.truncate(before);
        }
    }

    /// Whether a field contains rows, directly or in its submessages.
    private static boolean leadsToRows(int level, int tag) {
        return switch (level) {
            case 0 -> tag == RequestTag.RESOURCE_ENTRIES;
            case POINT_LEVEL -> tag == DataTag.DATA_POINTS;
            case 1, ROW_LEVEL -> tag == EntryTag.CONTENT;
            default -> MetricKind.ofTag(tag) != null;
        };
    }

    /// Returns the rejected lines of a text that was transcoded.
    ///
    /// @param maxBytes no further line is copied beyond this size
    public byte[] lines(byte[] text, RequestRowOutcomes result, int maxBytes) {
        ByteArrayOutputStream copy = new ByteArrayOutputStream();
        RejectedPositions lines = result.rejectedLines();
        copied = 0;
        for (int i = 0; i < lines.count(); i++) {
            long line = lines.slice(i);
            if (copy.size() + Slice.length(line) < maxBytes) {
                redacted.line(text, line, maxBytes - copy.size(), copy);
                copy.write('\n');
                copied++;
            }
        }
        return copy.toByteArray();
    }
}
