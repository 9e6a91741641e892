package io.openwit.deadletter;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.openwit.disk.Crc32cCombiner;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/// A line in a file of [InputDeadLetterStore]: its place, and what its head says about it.
///
/// ```
/// {"open":1,"done":0,"crc32c":"1f3a77c0",…}    an open dead letter; the checksum covers what follows the head
/// {"open":0,"done":1,"crc32c":"1f3a77c0",…}    the same dead letter after it has been dealt with
/// {"open":1,"crc32c":"1f3a77c0",…}             a dead letter of an earlier release
/// ```
///
/// The marks change in place, so the checksum cannot cover them. There are two, so that one flipped bit neither hides
/// an open dead letter nor brings back one that was sent.
///
/// A line without `done` has only one mark, so a flip of its `open` digit goes unnoticed.
///
/// @param from where the line begins in its file
/// @param to where it ends, without the line break
record DeadLetterLine(int from, int to, State state) {
    private static final String OPEN = "{\"open\":1,\"done\":0,";
    private static final String DONE = "{\"open\":0,\"done\":1,";
    private static final String EARLIER_OPEN = "{\"open\":1,";
    private static final String EARLIER_DONE = "{\"open\":0,";
    private static final int CHECKSUM_BYTES = checksumField(0).length();

    static final int HEAD_BYTES = OPEN.length() + CHECKSUM_BYTES;

    enum State {
        OPEN,
        DONE,
        DAMAGED
    }

    /// Writes the head of an open dead letter into the first [#HEAD_BYTES] of a line that ends with its line break.
    static void putHead(byte[] line) {
        byte[] head = (OPEN + checksum(line, HEAD_BYTES, line.length - 1)).getBytes(US_ASCII);
        System.arraycopy(head, 0, line, 0, HEAD_BYTES);
    }

    /// The lines of a file. A last line without a line break was cut off by a crash and is left out, unless it is a
    /// complete dead letter whose line break is damaged.
    static List<DeadLetterLine> all(byte[] text) {
        List<DeadLetterLine> lines = new ArrayList<>();
        int from = 0;
        for (int i = 0; i < text.length; i++) {
            if (text[i] == '\n') {
                lines.add(new DeadLetterLine(from, i, state(text, from, i)));
                from = i + 1;
            }
        }
        int last = text.length - 1;
        // A power cut can leave zeros in place of the last bytes.
        if (last > from && text[last] != 0 && state(text, from, last) != State.DAMAGED) {
            lines.add(new DeadLetterLine(from, last, State.DAMAGED));
        }
        return lines;
    }

    /// The open dead letter that begins at an offset; empty if any other line does, or none.
    static Optional<DeadLetterLine> openAt(byte[] text, int from) {
        if (from >= text.length || (from > 0 && text[from - 1] != '\n')) {
            return Optional.empty();
        }
        int to = from;
        while (to < text.length && text[to] != '\n') {
            to++;
        }
        boolean isOpen = to < text.length && state(text, from, to) == State.OPEN;
        return isOpen ? Optional.of(new DeadLetterLine(from, to, State.OPEN)) : Optional.empty();
    }

    private static State state(byte[] text, int from, int to) {
        if (isIntact(OPEN, text, from, to) || isIntact(EARLIER_OPEN, text, from, to)) {
            return State.OPEN;
        }
        return isIntact(DONE, text, from, to) || isIntact(EARLIER_DONE, text, from, to) ? State.DONE : State.DAMAGED;
    }

    private static boolean isIntact(String marks, byte[] text, int from, int to) {
        int content = from + marks.length() + CHECKSUM_BYTES;
        return content < to && has(text, from, marks) && has(text, from + marks.length(), checksum(text, content, to));
    }

    private static boolean has(byte[] text, int at, String part) {
        return Arrays.equals(text, at, at + part.length(), part.getBytes(US_ASCII), 0, part.length());
    }

    private static String checksum(byte[] text, int from, int to) {
        return checksumField(Crc32cCombiner.of(ByteBuffer.wrap(text, from, to - from)));
    }

    private static String checksumField(int crc) {
        return "\"crc32c\":\"" + HexFormat.of().toHexDigits(crc) + "\",";
    }

    /// Overwrites this line with one of the same length that is done and has no content. The ids of the later dead
    /// letters in the file are their offsets, and stay valid.
    void blank(byte[] text) {
        Arrays.fill(text, from, to, (byte) ' ');
        byte[] content = "\"erased\":1}".getBytes(US_ASCII);
        System.arraycopy(content, 0, text, from + HEAD_BYTES, content.length);
        byte[] head = (DONE + checksum(text, from + HEAD_BYTES, to)).getBytes(US_ASCII);
        System.arraycopy(head, 0, text, from, HEAD_BYTES);
        text[to] = '\n';
    }

    /// The bytes that replace the beginning of an open dead letter when it is done.
    ///
    /// @param head the first [#HEAD_BYTES] of the dead letter's line
    static byte[] doneMarks(byte[] head) {
        return (has(head, 0, OPEN) || has(head, 0, DONE) ? DONE : EARLIER_DONE).getBytes(US_ASCII);
    }
}
