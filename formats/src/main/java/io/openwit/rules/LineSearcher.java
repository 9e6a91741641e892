package io.openwit.rules;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.columnar.bytes.Slice;
import io.openwit.rules.AttributeDropAndHashRules.Verdict;
import io.openwit.rules.redact.FieldNameRedactionHint;
import io.openwit.rules.redact.LinePart;
import io.openwit.rules.redact.SearchedText;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Applies `redact` to a log line as a whole, and to the pieces into which the line is cut. A search of one piece
/// misses a match that needs the text around it, so the pieces keep the marks of their line. Not thread-safe.
///
/// If a match spans several fields, each field loses its part of the match, and so does a key that neither the pattern
/// nor a schema names. The line's time fills its column even if a pattern matches it, but an id does not.
///
/// In JSON that stays a text, `drop` and `hash` come first, so a pattern that needs a member which they have changed
/// does not match there.
public record LineSearcher(Redactor redactor, AttributeDropAndHashRules rules) {
    private static final byte[] AFTER_KEY = {'"', ':'};

    /// Creates a searcher with a redactor of its own.
    public static LineSearcher of(RowRules all, AttributeDropAndHashRules byKey) {
        Sha256TextHasher hashes = new Sha256TextHasher();
        hashes.key(all.normalisation().hashKey());
        Redactor redactor = new Redactor(hashes);
        redactor.rules(all.normalisation().redaction());
        return new LineSearcher(redactor, byKey);
    }

    /// Finds what `redact` would hide in a line of plain text.
    ///
    /// @return null if nothing is found
    public @Nullable MarkedText search(byte[] bytes, long line) {
        SearchedText found = redactor.search(bytes, line, rules.of("body").hint(), List.of());
        return found == null ? null : marked(Arrays.copyOfRange(bytes, Slice.at(line), Slice.end(line)), found);
    }

    /// Searches a line again, so that a match ends with one of these parts if it is complete there.
    public MarkedText within(MarkedText line, List<LinePart> parts) {
        return line.hasMarks() && hasPatterns() ? search(line.bytes(), rules.of("body").hint(), parts) : line;
    }

    /// Whether there are patterns. Unlike the built-in kinds, a pattern can span fields, or depend on a text's ends.
    public boolean hasPatterns() {
        return redactor.hasPatterns();
    }

    private MarkedText search(byte[] text, FieldNameRedactionHint hint, List<LinePart> parts) {
        return marked(text, redactor.search(text, Slice.of(0, text.length), hint, parts));
    }

    private static MarkedText marked(byte[] text, @Nullable SearchedText found) {
        byte[] kinds = new byte[text.length];
        for (int at = found == null ? 0 : found.nextMark(0); found != null && at < found.length();
                at = found.nextMark(at + 1)) {
            Arrays.fill(kinds, found.origin(at), found.origin(at + 1), (byte) (found.kind(at) + 1));
        }
        return new MarkedText(text, kinds);
    }

    /// @param owner the verdict on the object that has the key; null for an attribute
    public Verdict verdict(@Nullable Verdict owner, String key) {
        return owner == null ? rules.of(key) : owner.isSecret() ? owner : rules.ofMember(owner, key);
    }

    /// Whether `redact` leaves a value alone, because `drop`, `hash` or `except` lists its key.
    public static boolean isSpared(Verdict verdict) {
        return verdict.isSecret() || verdict.hint() == FieldNameRedactionHint.EXCEPTED;
    }

    /// Takes the marks from a word that a pattern spells out before a value, as `customer=\d+` does.
    ///
    /// @param nextKind the mark of the byte after the key
    public MarkedText withoutLabel(MarkedText key, byte nextKind) {
        int label = key.length();
        while (nextKind != 0 && label > 0 && key.kinds()[label - 1] == nextKind) {
            label--;
        }
        if (nextKind == 0
                || !redactor.spellsOut(nextKind - 1, new String(key.bytes(), label, key.length() - label, UTF_8))) {
            return key;
        }
        return new MarkedText(key.bytes(), Arrays.copyOf(Arrays.copyOf(key.kinds(), label), key.length()));
    }

    /// Whether a key has a match, and [#withoutLabel] would leave nothing of it in a line, as for `pin.*` in `db_pin`.
    public boolean isLabel(byte[] key) {
        MarkedText alone = search(key, FieldNameRedactionHint.NONE, List.of());
        MarkedText inLine = search(alone.followedBy(AFTER_KEY, 0, AFTER_KEY.length).bytes(),
                FieldNameRedactionHint.NONE, List.of());
        return alone.hasMarks() && !withoutLabel(alone, inLine.kinds()[key.length]).hasMarks();
    }

    /// Whether the decoder's search of a value finds all that is marked in it.
    public boolean isFoundAlone(MarkedText value, Verdict verdict) {
        return !value.without(search(value.bytes(), verdict.hint(), List.of())).hasMarks();
    }

    /// Replaces what is marked in a value, and counts it. It also replaces what the decoder would find in the value,
    /// because a replacement can break such a match.
    public byte[] masked(MarkedText value, Verdict verdict) {
        MarkedText marked = value.with(search(value.bytes(), verdict.hint(), List.of()));
        return redactor.replaced(withMembersOfMarkedKeys(marked, verdict));
    }

    /// `drop` and `hash` come after the mask, and miss a member of JSON whose key it covers. So it covers that member.
    private MarkedText withMembersOfMarkedKeys(MarkedText text, Verdict verdict) {
        if (!rules.hasKeysToFind() || !JsonMemberRedactor.mayHaveKeys(text.bytes(), 0, text.length())) {
            return text;
        }
        BitSet missed = JsonMemberRedactor.findSecrets(rules, verdict, text.bytes());
        missed.andNot(JsonMemberRedactor.findSecrets(rules, verdict, text.garbled()));
        byte[] kinds = new byte[text.length()];
        byte kind = text.firstKind();
        missed.stream().forEach(at -> kinds[at] = kind);
        return text.with(new MarkedText(text.bytes(), kinds));
    }

    /// Searches a number, and returns its replacement; null if nothing is found.
    public byte @Nullable [] maskedNumber(byte[] text, FieldNameRedactionHint hint) {
        MarkedText number = search(text, hint, List.of());
        return number.hasMarks() ? maskedBare(number) : null;
    }

    /// The replacement for a number or a literal of JSON, which is hidden as a whole.
    public byte[] maskedBare(MarkedText value) {
        byte[] kinds = new byte[value.length()];
        Arrays.fill(kinds, value.firstKind());
        return redactor.replaced(new MarkedText(value.bytes(), kinds));
    }
}
