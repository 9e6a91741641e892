package io.openwit.wire.loglines;

import io.openwit.wire.columnar.bytes.Slice;
import io.openwit.wire.encoding.ByteSink;
import io.openwit.wire.encoding.MalformedRequestException;
import io.openwit.wire.encoding.OtlpTags.EntryTag;
import io.openwit.wire.encoding.OtlpTags.RequestTag;
import java.util.Arrays;

/// Writes log lines as the records of an OTLP request. Consecutive records with the same resource share its messages.
/// Reused; not thread-safe.
public final class LogLineRequestWriter {
    /// Resource of the records before. Its messages are still open in the request if `open` is set.
    private byte[] openResource = {};

    private boolean open;
    private int openLogs;
    private int openScope;

    /// Begins a request.
    void clear() {
        open = false;
    }

    /// Appends a line that has been read.
    public void append(JsonLogLineReader line, ByteSink out) throws MalformedRequestException {
        ByteSink resource = line.resource();
        if (!open || !Arrays.equals(openResource, 0, openResource.length, resource.array(), 0, resource.length())) {
            close(out);
            openResource = Arrays.copyOf(resource.array(), resource.length());
            openLogs = out.openMessage(RequestTag.RESOURCE_ENTRIES);
            out.putField(EntryTag.ENVELOPE, openResource, Slice.of(0, openResource.length));
            openScope = out.openMessage(EntryTag.CONTENT);
            open = true;
        }
        int record = out.openGuessed(EntryTag.CONTENT, ByteSink.ROW_LENGTH_BYTES);
        line.write(out);
        out.closeGuessed(record, ByteSink.ROW_LENGTH_BYTES);
    }

    /// Closes the open messages. Call it at the end, and before anything else is written to `out`.
    public void close(ByteSink out) {
        if (open) {
            out.closeMessage(openScope);
            out.closeMessage(openLogs);
            open = false;
        }
    }
}
