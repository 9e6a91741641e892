package io.openwit.wire.otlp.loglines;

import io.openwit.wire.columnar.bytes.Slice;
import io.openwit.wire.otlp.wire.ByteSink;
import io.openwit.wire.otlp.wire.MalformedRequestException;
import io.openwit.wire.otlp.wire.Tags.EntryTag;
import io.openwit.wire.otlp.wire.Tags.RequestTag;
import java.util.Arrays;

/// Writes log lines as the records of an OTLP request. Consecutive records with the same resource share its messages.
/// Reused; not thread-safe.
final class LogRequest {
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
    void append(LogLine line, ByteSink out) throws MalformedRequestException {
        ByteSink resource = line.resource();
        if (!open || !Arrays.equals(openResource, 0, openResource.length, resource.array(), 0, resource.length())) {
            close(out);
            openResource = Arrays.copyOf(resource.array(), resource.length());
            openLogs = out.openMessage(RequestTag.RESOURCE_ENTRIES);
            out.putField(EntryTag.ENVELOPE, openResource, Slice.of(0, openResource.length));
            openScope = out.openMessage(EntryTag.CONTENT);
            open = true;
        }
        int record = out.openShort(EntryTag.CONTENT);
        line.write(out);
        out.closeShort(record);
    }

    /// Closes the open messages. Call it at the end, and before anything else is written to `out`.
    void close(ByteSink out) {
        if (open) {
            out.closeMessage(openScope);
            out.closeMessage(openLogs);
            open = false;
        }
    }
}
