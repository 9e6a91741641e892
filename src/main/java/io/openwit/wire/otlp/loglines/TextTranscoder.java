package io.openwit.wire.otlp.loglines;

import io.openwit.wire.otlp.wire.ByteSink;
import io.openwit.wire.otlp.wire.MalformedRequestException;

/// Converts plain text to an OTLP request of log records. Each line that is not blank is the body of a record,
/// without the NULs at its start.
final class TextTranscoder {
    /// Protobuf tags of an AnyValue's string and of the messages around it.
    private static final int STRING = 10;

    private static final int BODY = 42;
    private static final int RECORD = 18;
    private static final int SCOPE_LOGS = 18;
    private static final int RESOURCE_LOGS = 10;

    private TextTranscoder() {}

    /// Appends the lines from `start` to `end` to a request.
    static void append(byte[] text, int start, int end, ByteSink out) throws MalformedRequestException {
        out.putTag(RESOURCE_LOGS);
        int logs = out.openMessage();
        out.putTag(SCOPE_LOGS);
        int scope = out.openMessage();
        for (int from = start; from < end;) {
            while (from < end && text[from] == 0) {
                from++;
            }
            int to = from;
            while (to < end && (text[to] == ' ' || text[to] == '\t' || text[to] == '\r')) {
                to++;
            }
            int content = to;
            while (to < end && text[to] != '\n') {
                to++;
            }
            if (to > content) {
                record(text, from, text[to - 1] == '\r' ? to - 1 : to, out);
            }
            from = to + 1;
        }
        out.closeMessage(scope);
        out.closeMessage(logs);
    }

    private static void record(byte[] text, int from, int end, ByteSink out) throws MalformedRequestException {
        out.putTag(RECORD);
        int record = out.openShort();
        out.putTag(BODY);
        int body = out.openShort();
        out.putTag(STRING);
        out.putVarint(end - from);
        out.put(text, from, end - from);
        out.closeShort(body);
        out.closeShort(record);
    }
}
