package io.openwit.rules;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.openwit.columnar.bytes.Bytes;
import io.openwit.columnar.bytes.Slice;
import io.openwit.encoding.LargeRequestException;
import io.openwit.rules.redact.CustomRedactionPattern;
import io.openwit.rules.redact.FieldNameRedactionHint;
import io.openwit.rules.redact.JsonSyntaxMap;
import io.openwit.rules.redact.LinePart;
import io.openwit.rules.redact.SearchedText;
import io.openwit.rules.redact.SensitiveValueFinder;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Replaces the values that a [SensitiveValueFinder] marks, and counts them for one request. Not thread-safe.
///
/// Keys and whole numbers are searched too, because a wrapper makes a line a text, and the result must not depend on
/// the wrapper. A double with a fraction is not searched, because its digits match by chance.
///
/// Attributes whose keys get the same mask are numbered, as `<email>` and `<email>#2`, but a key stays if the schema,
/// `rename`, `hash` or `set` spells it out. Entity references, times, counters and the values of metric points are not
/// searched. A map with a redacted key is stored as `$kv` pairs.
public final class Redactor {
    /// Most bytes by which replacements may lengthen the texts of a request.
    public static final int MAX_GROWTH_BYTES = 32 << 20;

    /// No row holds a longer text. The rest is cut off, because a search takes several times the size of its text.
    public static final int MAX_TEXT_BYTES = 4 << 20;

    /// The search cannot recognise a value that the cut divides, so this much before the cut is left out too.
    private static final int CUT_MARGIN_BYTES = 64 << 10;

    private final Sha256TextHasher hashes;
    private RedactionRules rules = RedactionRules.NONE;

    /// Hashes the values of metrics; null while other rows are read.
    private @Nullable Sha256TextHasher seriesHashes;

    /// Null if the rules look for nothing.
    private @Nullable SensitiveValueFinder finder;
    private List<String> names = List.of();
    private byte[][] masks = {};

    /// No pattern matches an integer that is nearer to 0.
    private double minMatchedInteger = Double.POSITIVE_INFINITY;

    /// The hashes that `normalisation.hash` has put into the next text. They must stay as they are.
    private Set<String> spared = new HashSet<>();

    private Consumer<@Nullable String> running = _ -> {};
    private long[] hits = {};
    private long grownBytes;
    private boolean hasCut;
    private boolean counts = true;

    public Redactor(Sha256TextHasher hashes) {
        this.hashes = hashes;
        hashes.onText(hash -> {
            if (finder != null) {
                spared.add(new String(hash, 0, Sha256TextHasher.LENGTH, US_ASCII));
            }
        });
    }

    public void rules(RedactionRules next) {
        if (!next.equals(rules)) {
            rules = next;
            finder = next.isOn() ? new SensitiveValueFinder(next.find(), next.patterns(), rule -> running.accept(rule))
                    : null;
            names = finder == null ? List.of() : finder.names();
            masks = names.stream().map(name -> ('<' + name + '>').getBytes(US_ASCII)).toArray(byte[][]::new);
            hits = new long[masks.length];
            minMatchedInteger = next.patterns().values().stream().mapToInt(CustomRedactionPattern::minDigits)
                    .mapToDouble(digits -> digits == 1 ? 0 : Math.pow(10, digits - 1))
                    .min().orElse(Double.POSITIVE_INFINITY);
        }
        clear();
    }

    /// Sets whether a mask gets a hash too. The texts of a metric point identify its series, so equal masks would merge
    /// different series.
    ///
    /// @param keyed null for plain masks
    public void keepSeriesApart(@Nullable Sha256TextHasher keyed) {
        seriesHashes = keyed;
    }

    /// @param listener gets the name of a pattern before its search, and null after it
    public void onPattern(Consumer<@Nullable String> listener) {
        running = listener;
    }

    public boolean isOn() {
        return finder != null;
    }

    /// Begins a request.
    public void clear() {
        Arrays.fill(hits, 0);
        grownBytes = 0;
        hasCut = false;
        counts = true;
    }

    /// Sets whether the next texts count for the request. A text that is only read is redacted again when it is stored.
    public void count(boolean wanted) {
        counts = wanted;
    }

    public boolean hasHits() {
        return Arrays.stream(hits).anyMatch(count -> count > 0);
    }

    /// Passes on the request's hits by the names of their kinds.
    public void forEachHit(ObjLongConsumer<String> counter) {
        for (int kind = 0; kind < hits.length; kind++) {
            if (hits[kind] > 0) {
                counter.accept(names.get(kind), hits[kind]);
            }
        }
    }

    /// Whether a redacted text of the request is longer than its limit.
    public boolean hasCut() {
        return hasCut;
    }

    /// @throws LargeRequestException the texts exceed [#MAX_GROWTH_BYTES], so the last ones are incomplete
    public void checkGrowth() throws LargeRequestException {
        if (grownBytes > MAX_GROWTH_BYTES) {
            throw new LargeRequestException("normalisation.redact lengthens the request by more than "
                    + MAX_GROWTH_BYTES + " bytes: send fewer rows in a request");
        }
    }

    /// Whether a text may have something to replace.
    public boolean finds(byte[] bytes, long slice, FieldNameRedactionHint hint) {
        return finder != null && (Slice.length(slice) > MAX_TEXT_BYTES
                || finder.search(new SearchedText(bytes, Slice.at(slice), Slice.length(slice)), hint, Set.of())
                        != null);
    }

    /// As [SensitiveValueFinder#search].
    @Nullable
    SearchedText search(byte[] bytes, long slice, FieldNameRedactionHint hint, List<LinePart> parts) {
        SearchedText text = new SearchedText(bytes, Slice.at(slice), Math.min(Slice.length(slice), MAX_TEXT_BYTES));
        return finder == null ? null : finder.search(text, hint, Set.of(), parts);
    }

    /// False if no pattern matches an integer with this absolute value.
    public boolean mayMatchInteger(double size) {
        return size >= minMatchedInteger;
    }

    boolean hasPatterns() {
        return !rules.patterns().isEmpty();
    }

    /// Whether a text has letters, and the pattern of a kind has all its words.
    boolean spellsOut(int kind, String text) {
        CustomRedactionPattern own = rules.patterns().get(names.get(kind));
        String written = own == null ? "" : own.written().toLowerCase(Locale.ROOT);
        return text.chars().anyMatch(Character::isLetter)
                && Stream.of(text.toLowerCase(Locale.ROOT).split("[-_.]")).allMatch(written::contains);
    }

    /// Replaces the marked values of a text, and counts them.
    byte[] replaced(MarkedText text) {
        EditedText edited = new EditedText(text.bytes(), 0, text.length(), MAX_TEXT_BYTES);
        replace(SearchedText.withMarks(text.bytes(), text.kinds()), 0, edited);
        Bytes copy = edited.finish();
        return copy == null ? text.bytes() : Arrays.copyOf(copy.array(), copy.size());
    }

    /// Whether a text has a replacement.
    public boolean isReplaced(byte[] bytes, long slice) {
        String text = new String(bytes, Slice.at(slice), Slice.length(slice), US_ASCII);
        return names.stream().anyMatch(name -> text.contains('<' + name + ':') || text.contains('<' + name + '>'));
    }

    /// Returns the replacement for the text of a number or of bytes; null unless the value's key makes it a secret.
    public @Nullable Bytes ofScalar(byte[] bytes, long slice, FieldNameRedactionHint hint, int maxBytes) {
        boolean isSecret =
                finder != null && finder.isSecret(new SearchedText(bytes, Slice.at(slice), Slice.length(slice)), hint);
        return isSecret ? of(bytes, slice, hint, maxBytes) : null;
    }

    /// Returns a text with its replacements; null if it has none.
    ///
    /// @param maxBytes a longer copy is incomplete, because the caller cuts it anyway
    public @Nullable Bytes of(byte[] bytes, long slice, FieldNameRedactionHint hint, int maxBytes) {
        Set<String> own = spared;
        if (!own.isEmpty()) {
            spared = new HashSet<>();
        }
        if (finder == null || hint == FieldNameRedactionHint.EXCEPTED) {
            return null;
        }
        int from = Slice.at(slice);
        int length = Math.min(Slice.length(slice), MAX_TEXT_BYTES);
        SearchedText marked = finder.search(new SearchedText(bytes, from, length), hint, own);
        if (marked == null && length == Slice.length(slice)) {
            return null;
        }
        int room = Math.clamp(length + MAX_GROWTH_BYTES - grownBytes, 0, maxBytes);
        EditedText edited = new EditedText(bytes, from, Slice.end(slice), room);
        if (marked != null) {
            replace(marked, from, edited);
        }
        if (length < Slice.length(slice)) {
            edited.replace(from + length, Slice.end(slice), new byte[0]);
        }
        Bytes copy = edited.finish();
        if (copy != null && length < Slice.length(slice) && copy.size() <= maxBytes) {
            copy.truncate(Math.max(0, copy.size() - CUT_MARGIN_BYTES));
        }
        if (copy != null && counts) {
            grownBytes += Math.max(0, copy.size() - length);
            hasCut |= copy.size() > maxBytes || length < Slice.length(slice);
        }
        return copy;
    }

    /// A value that spans the syntax of JSON is replaced piece by piece, and a number becomes a string.
    private void replace(SearchedText text, int offset, EditedText edited) {
        JsonSyntaxMap json = new JsonSyntaxMap(text);
        int to;
        for (int at = text.nextMark(0); at < text.length() && !edited.isFull(); at = text.nextMark(to)) {
            to = at + 1;
            int kind = text.kind(at);
            if (json.isSyntax(at)) {
                continue;
            }
            int from = at;
            while (json.isBare(from - 1)) {
                from--;
            }
            while (json.isBare(to) || (text.continues(to) && !json.isSyntax(to))) {
                to++;
            }
            byte[] replacement = masks[kind];
            if (rules.hashes() || seriesHashes != null || json.isBare(at)) {
                replacement = replacement(kind, text.copy(from, to), json.isBare(at) ? json.quote(at) : "");
            }
            edited.replace(offset + text.origin(from), offset + text.origin(to), replacement);
            hits[kind] += counts ? 1 : 0;
        }
    }

    private byte[] replacement(int kind, byte[] value, String quote) {
        Sha256TextHasher hasher = rules.hashes() ? hashes : seriesHashes;
        String hash = hasher == null ? "" : ':' + hasher.hex(value);
        return (quote + '<' + names.get(kind) + hash + '>' + quote).getBytes(US_ASCII);
    }
}
