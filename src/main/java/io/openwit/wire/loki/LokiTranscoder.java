package io.openwit.wire.loki;

import static io.openwit.wire.transcode.ProtoFields.LEN;
import static io.openwit.wire.transcode.ProtoFields.VARINT;

import io.openwit.wire.columnar.bytes.Slice;
import io.openwit.wire.encoding.ByteSink;
import io.openwit.wire.encoding.MalformedRequestException;
import io.openwit.wire.encoding.OtlpTags.LogTag;
import io.openwit.wire.encoding.ProtobufReader;
import io.openwit.wire.otlp.answer.ReadResult;
import io.openwit.wire.rules.RowRules;
import io.openwit.wire.transcode.ProtoFields;
import io.openwit.wire.transcode.TextFields;
import io.openwit.wire.transcode.Transcoder;

/// Converts a Loki push in protobuf to OTLP.
///
/// Source: the field numbers of Loki's `push.proto`.
public final class LokiTranscoder implements Transcoder {
    private static final int STREAMS = 1 << 3 | LEN;
    private static final int LABELS = 1 << 3 | LEN;
    private static final int ENTRIES = 2 << 3 | LEN;
    private static final int TIME = 1 << 3 | LEN;
    private static final int LINE = 2 << 3 | LEN;
    private static final int METADATA = 3 << 3 | LEN;
    private static final int NAME = 1 << 3 | LEN;
    private static final int VALUE = 2 << 3 | LEN;
    private static final int SECONDS = 1 << 3 | VARINT;
    private static final int NANOS = 2 << 3 | VARINT;

    private static final long SECOND_NANOS = 1_000_000_000;

    @Override
    public void toProtobuf(byte[] body, int length, RowRules rules, ByteSink out, ReadResult result)
            throws MalformedRequestException {
        ProtobufReader wire = new ProtobufReader("a Loki push");
        wire.open(body, length, length);
        LokiStreams streams = new LokiStreams(rules, out);
        LokiLabels labels = new LokiLabels(body);
        long request = Slice.of(0, length);
        if (length > 0 && wire.first(STREAMS, request) == 0) {
            throw wire.malformed("it has no streams", 0);
        }
        for (long stream = wire.first(STREAMS, request); stream != 0; stream = wire.after(stream, STREAMS, request)) {
            streams.beginStream();
            long text = wire.first(LABELS, stream);
            if (!labels.read(text, streams)) {
                streams.unreadLabels(body, text);
            }
            streams.beginEntries();
            for (long entry = wire.first(ENTRIES, stream); entry != 0; entry = wire.after(entry, ENTRIES, stream)) {
                entry(wire, entry, streams, out);
            }
            streams.endStream();
        }
    }

    private static void entry(ProtobufReader wire, long entry, LokiStreams streams, ByteSink out)
            throws MalformedRequestException {
        wire.prefetch(Slice.at(entry));
        streams.beginEntry(nanos(wire, wire.first(TIME, entry)));
        TextFields.value(LogTag.BODY, wire.bytes(), wire.first(LINE, entry), out);
        for (long pair = wire.first(METADATA, entry); pair != 0; pair = wire.after(pair, METADATA, entry)) {
            streams.metadata(wire.bytes(), wire.first(NAME, pair), wire.first(VALUE, pair));
        }
        streams.endEntry();
    }

    /// A time that OTLP cannot express becomes its latest one, which the decoder finds out of range.
    private static long nanos(ProtobufReader wire, long timestamp) throws MalformedRequestException {
        long seconds = 0;
        int nanos = 0;
        for (ProtoFields field = new ProtoFields(wire, timestamp); field.next();) {
            seconds = field.tag() == SECONDS ? field.value() : seconds;
            nanos = field.tag() == NANOS ? (int) field.value() : nanos;
        }
        return seconds < 0 || seconds > Long.MAX_VALUE / SECOND_NANOS ? -1 : seconds * SECOND_NANOS + nanos;
    }
}
