package io.openwit.wire.rules;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.wire.columnar.bytes.Slice;
import io.openwit.wire.encoding.ByteSink;
import io.openwit.wire.encoding.MalformedRequestException;
import io.openwit.wire.redact.FieldNameRedactionHint;
import io.openwit.wire.redact.LinePart;
import io.openwit.wire.redact.SearchedText;
import io.openwit.wire.rules.AttributeDropAndHashRules.Verdict;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A log line with what `redact` finds in it as a whole. Not thread-safe.
///
/// `parse` cuts a line into pieces, and a search of one piece misses a match that needs the text around it. So the
/// pieces are copied through this class. It leaves to the usual rules what they hide anyway, because `hash`, a schema
/// and the recognition of retries need the values as they were sent.
public final class MarkedLine {
    private static final Pattern ID = Pattern.compile("[^{ ]*\\p{XDigit}{16}");

    private final Redactor redactor;
    private final AttributeDropAndHashRules rules;
    private final byte[] text;

    /// For each byte, and for the end: 0, or 1 more than the kind of its match.
    private final byte[] kinds;

    /// The marked bytes that the usual rules will miss; see [#joining].
    private final BitSet missed = new BitSet();

    private MarkedLine(Redactor redactor, AttributeDropAndHashRules rules, byte[] text, byte[] kinds) {
        this.redactor = redactor;
        this.rules = rules;
        this.text = text;
        this.kinds = kinds;
    }

    /// Searches the body of a log record; null if it has no match.
    public static @Nullable MarkedLine of(Redactor redactor, AttributeDropAndHashRules rules, byte[] bytes, long line) {
        SearchedText found = redactor.search(bytes, line, rules.of("body").hint(), false, List.of());
        return found == null ? null
                : new MarkedLine(redactor, rules, Arrays.copyOfRange(bytes, Slice.at(line), Slice.end(line)),
                        kindsOf(found, Slice.length(line)));
    }

    /// The same line, in which a match ends with one of these parts if it is complete there.
    public MarkedLine within(List<LinePart> parts) {
        if (!redactor.hasPatterns()) {
            return this;
        }
        SearchedText found = redactor.search(text, Slice.of(0, text.length), rules.of("body").hint(), false, parts);
        return new MarkedLine(redactor, rules, text, kindsOf(found, text.length));
    }

    /// The same line, for pieces that are stored as one text. A pattern with `^` or `$` may match a piece alone, but
    /// not in that text.
    public MarkedLine joining(Verdict verdict, long... pieces) throws MalformedRequestException {
        ByteSink joined = new ByteSink(ByteSink.MAX_BYTES);
        for (long piece : pieces) {
            joined.put(text, Slice.at(piece), Slice.length(piece));
        }
        byte[] found = searchValue(joined.array(), Slice.of(0, joined.length()), verdict.hint());
        MarkedLine line = new MarkedLine(redactor, rules, text, kinds);
        int inJoined = 0;
        for (long piece : pieces) {
            for (int at = Slice.at(piece); at < Slice.end(piece); at++, inJoined++) {
                line.missed.set(at, kinds[at] != 0 && found[inJoined] == 0);
            }
        }
        return line;
    }

    /// What the usual rules find in a value.
    private byte[] searchValue(byte[] bytes, long value, FieldNameRedactionHint hint) {
        return kindsOf(redactor.search(bytes, value, hint, true, List.of()), Slice.length(value));
    }

    private static byte[] kindsOf(@Nullable SearchedText found, int length) {
        byte[] kinds = new byte[length + 1];
        for (int at = 0; found != null && at < found.length(); at++) {
            Arrays.fill(kinds, found.origin(at), found.origin(at + 1), (byte) (found.kind(at) + 1));
        }
        return kinds;
    }

    /// The line as it was sent. All slices refer to this array.
    public byte[] text() {
        return text;
    }

    /// The start of the line with a character for each byte, and with `*` for each byte of a match.
    public String blanked(int end) {
        byte[] start = Arrays.copyOf(text, end);
        IntStream.range(0, end).filter(at -> kinds[at] != 0).forEach(at -> start[at] = '*');
        return new String(start, ISO_8859_1);
    }

    /// @param owner the verdict on the object that has the key; null for an attribute
    public Verdict verdict(@Nullable Verdict owner, String key) {
        return owner == null ? rules.of(key) : owner.isSecret() ? owner : rules.ofMember(owner, key);
    }

    /// Appends a key. A word that a pattern spells out before a value, as `customer=\d+` does, is no secret.
    ///
    /// @param isAttribute the usual rules do not search such a key
    /// @return the verdict for the key's value, which the usual rules judge by the key that has been appended
    public Verdict writeKey(long key, Verdict verdict, boolean isAttribute, ByteSink out)
            throws MalformedRequestException {
        byte[] own = kindsIn(key);
        int last = own.length - 1;
        byte kind = kinds[Slice.end(key)];
        int label = last;
        while (label > 0 && own[label - 1] == kind) {
            label--;
        }
        if (kind != 0 && redactor.spellsOut(kind - 1, new String(text, Slice.at(key) + label, last - label, UTF_8))) {
            Arrays.fill(own, label, last, (byte) 0);
        }
        if (isEmpty(own) || isSpared(verdict) || !verdict.paths().isEmpty()
                || !isAttribute && isFoundAlone(key, own, FieldNameRedactionHint.NONE)) {
            out.put(text, Slice.at(key), last);
            return verdict;
        }
        replace(key, own, out);
        return AttributeDropAndHashRules.KEPT;
    }

    /// Appends a text, with the escapes that it has in the line.
    ///
    /// @param isWhole whether the usual rules will search the piece as it is, and not as a part of another text
    public void write(long piece, boolean isWhole, Verdict verdict, ByteSink out) throws MalformedRequestException {
        byte[] own = kindsIn(piece);
        boolean stays = isEmpty(own) || isSpared(verdict)
                || isWhole && isFoundAlone(piece, own, verdict.hint()) && !mayEscapeInColumn(piece)
                        && missed.get(Slice.at(piece), Slice.end(piece)).isEmpty();
        replace(piece, stays ? new byte[own.length] : own, out);
    }

    /// Appends a number or a literal of JSON, which becomes a string if any part of it is hidden.
    public void writeBare(long value, Verdict verdict, ByteSink out) throws MalformedRequestException {
        int at = Slice.at(value);
        while (at < Slice.end(value) && kinds[at] == 0) {
            at++;
        }
        if (at == Slice.end(value) || isSpared(verdict)) {
            out.put(text, Slice.at(value), Slice.length(value));
            return;
        }
        out.put('"');
        redactor.writeReplacement(kinds[at] - 1, text, value, out);
        out.put('"');
    }

    /// Ends with a 0.
    private byte[] kindsIn(long piece) {
        byte[] own = Arrays.copyOfRange(kinds, Slice.at(piece), Slice.end(piece) + 1);
        own[own.length - 1] = 0;
        return own;
    }

    private static boolean isEmpty(byte[] marks) {
        return Arrays.equals(marks, new byte[marks.length]);
    }

    private static boolean isSpared(Verdict verdict) {
        return verdict.isSecret() || verdict.hint() == FieldNameRedactionHint.EXCEPTED;
    }

    /// Whether a search of the piece alone finds all its marks. Adds what that search finds, because it may miss this
    /// after a replacement.
    private boolean isFoundAlone(long piece, byte[] marks, FieldNameRedactionHint hint) {
        byte[] alone = searchValue(text, piece, hint);
        boolean findsAll = true;
        for (int at = 0; at < marks.length; at++) {
            findsAll &= marks[at] == 0 || alone[at] != 0;
            marks[at] = marks[at] == 0 ? alone[at] : marks[at];
        }
        return findsAll;
    }

    /// No search reads the column of an id. A container loses its first slash, and a body its last line break.
    private boolean mayEscapeInColumn(long piece) {
        String value = new String(text, Slice.at(piece), Slice.length(piece), ISO_8859_1);
        return ID.matcher(value).matches() || kinds[Slice.at(piece)] != 0 && value.startsWith("/")
                || kinds[Slice.end(piece) - 1] != 0 && Stream.of("\\n", "\\r", "\n", "\r").anyMatch(value::endsWith);
    }

    private void replace(long piece, byte[] marks, ByteSink out) throws MalformedRequestException {
        for (int from = 0, to = 0; from < Slice.length(piece); from = to) {
            while (to < Slice.length(piece) && marks[to] == marks[from]) {
                to++;
            }
            if (marks[from] == 0) {
                out.put(text, Slice.at(piece) + from, to - from);
            } else {
                redactor.writeReplacement(marks[from] - 1, text, Slice.of(Slice.at(piece) + from, to - from), out);
            }
        }
    }
}
