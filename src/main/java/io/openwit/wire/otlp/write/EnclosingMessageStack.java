package io.openwit.wire.otlp.write;

import io.openwit.wire.encoding.ByteSink;
import io.openwit.wire.encoding.MalformedRequestException;
import java.util.Arrays;

/// The messages that enclose the row which is being written, from the resource inwards. It knows how large the request
/// will be when they are closed. Not thread-safe.
final class EnclosingMessageStack {
    private final FieldWriter out;
    private final EnclosingMessage[] messages;
    private final ValueRuns[] runs;

    /// For each open message: where its content begins, its first row, and the size of its tail.
    private final int[] starts;

    private final int[] firstRows;
    private final int[] tailBytes;

    /// Number of open messages.
    private int depth;

    /// The row of the last call to [#enter]; negative before the first call.
    private int lastRow;

    /// What [#undo] restores.
    private int sharedDepth;

    private int sharedLength;

    EnclosingMessageStack(FieldWriter out, EnclosingMessage... messages) {
        this.out = out;
        this.messages = messages;
        runs = Arrays.stream(messages).map(message -> new ValueRuns(message.shared)).toArray(ValueRuns[]::new);
        starts = new int[messages.length];
        firstRows = new int[messages.length];
        tailBytes = new int[messages.length];
    }

    /// Begins without an open message.
    void begin() {
        depth = 0;
        lastRow = -1;
    }

    /// Closes the messages that a row does not share with the row before it, and opens those of the row.
    void enter(int row) throws MalformedRequestException {
        sharedDepth = depth;
        for (int level = messages.length - 1; level >= 0; level--) {
            if (runs[level].changes(lastRow, row)) {
                sharedDepth = level;
            }
        }
        lastRow = row;
        closeTo(sharedDepth);
        sharedLength = out.out().length();
        while (depth < messages.length) {
            open(row);
        }
    }

    private void open(int row) throws MalformedRequestException {
        EnclosingMessage message = messages[depth];
        starts[depth] = message.open(row);
        firstRows[depth] = row;
        // The tail is written here only to learn its size.
        ByteSink sink = out.out();
        int end = sink.length();
        message.writeTail(row);
        tailBytes[depth++] = sink.length() - end;
        sink.truncate(end);
    }

    /// The length that the sink has after [#close].
    long closedLength() {
        long length = out.out().length();
        for (int level = depth - 1; level >= 0; level--) {
            length += tailBytes[level];
            length += ByteSink.extraLengthBytes((int) (length - starts[level]));
        }
        return length;
    }

    /// Removes the last row, and the messages that were opened for it. Only [#close] may follow.
    void undo() {
        depth = sharedDepth;
        out.out().truncate(sharedLength);
    }

    void close() throws MalformedRequestException {
        closeTo(0);
    }

    private void closeTo(int level) throws MalformedRequestException {
        while (depth > level) {
            depth--;
            messages[depth].writeTail(firstRows[depth]);
            out.closeMessage(starts[depth]);
        }
    }
}
