package io.openwit.rules.redact;

import static java.util.Comparator.comparingInt;

import com.google.re2j.Matcher;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/// Marks the matches of an operator's pattern in one text. Positions are bytes of the text as it was sent.
///
/// In JSON without blanks, `token=\S+` matches up to the end of the line. So a match that covers several
/// [LinePart]s is narrowed to the smallest ones in which the pattern matches too.
///
/// A match is not narrowed to the groups of a `pattern` in a body of several lines, nor within an array, an object or a
/// line that would bring the line to more than 50,000 values.
///
/// @param searched `marked`, or its original
/// @param marked has no escapes
record PatternMarker(CustomRedactionPattern pattern, int kind, SearchedText searched, SearchedText marked) {
    private static final Pattern BETWEEN_WORDS = Pattern.compile("\\\\.|\\W");

    /// @param isRest whether it stands for the rest of a text that the pattern has read too often
    private record Match(int from, int to, boolean isRest) {}

    /// @param parts empty if the text stays whole
    void mark(List<LinePart> parts) {
        forEachMatch(searched, 0, searched.origin(searched.length()), match -> markWithin(parts, match));
    }

    private void markWithin(List<LinePart> parts, Match whole) {
        List<Match> narrow = parts.isEmpty() || whole.isRest ? List.of() : narrow(parts, whole);
        if (narrow.isEmpty()) {
            markWhole(whole);
            return;
        }
        // The whole match may have covered others that need several parts.
        int from = whole.from;
        for (Match match : narrow) {
            forEachMatch(searched, from, match.from, this::markWhole);
            markWhole(match);
            from = match.to;
        }
        forEachMatch(searched, from, whole.to, this::markWhole);
    }

    /// The matches in the smallest parts, or else in the line's own fields. Empty unless they explain how the whole
    /// match begins.
    private List<Match> narrow(List<LinePart> parts, Match whole) {
        for (boolean descends : List.of(true, false)) {
            List<Match> found = findInParts(parts, whole.from, whole.to, descends);
            if (!found.isEmpty() && (found.getFirst().from <= whole.from || beginsAnywhere(whole))) {
                return found;
            }
        }
        return List.of();
    }

    /// Whether the match could as well begin a character later, as that of `\S+@\S+` could.
    private boolean beginsAnywhere(Match match) {
        String text = input(searched, match.from, match.to).string();
        return pattern.pattern().matcher(text.substring(text.offsetByCodePoints(0, 1))).lookingAt();
    }

    private void markWhole(Match match) {
        marked.mark(marked.position(match.from), marked.position(match.to - 1) + 1, kind);
    }

    private List<Match> findInParts(List<LinePart> parts, int from, int to, boolean descends) {
        int first = Collections.binarySearch(parts, LinePart.value(from, from + 1), comparingInt(LinePart::to));
        List<Match> found = new ArrayList<>();
        for (int i = first < 0 ? -first - 1 : first; i < parts.size() && parts.get(i).from() < to; i++) {
            LinePart part = parts.get(i);
            found.addAll(findInPart(part, Math.max(from, part.from()), Math.min(to, part.to()), descends));
        }
        return found;
    }

    private List<Match> findInPart(LinePart part, int from, int to, boolean descends) {
        // A pattern that names a key means its value, even if it matches again inside that value.
        boolean namesKey = !part.key().isEmpty() && from < part.parts().getFirst().from()
                && BETWEEN_WORDS.splitAsStream(pattern.written()).anyMatch(part.key()::equalsIgnoreCase);
        List<Match> found = findInParts(descends && !namesKey ? part.parts() : List.of(), from, to, true);
        if (found.isEmpty()) {
            // A value is stored without its escapes, so `.*` ends at an escaped line break.
            forEachMatch(part.parts().isEmpty() ? marked : searched, from, to, found::add);
        }
        return found;
    }

    private void forEachMatch(SearchedText text, int from, int to, Consumer<Match> action) {
        int start = text.position(from);
        PatternInput input = input(text, from, to);
        if (!PatternShortcuts.mayMatch(pattern.pattern(), input.string())) {
            return;
        }
        CountedChars chars = new CountedChars(input.string());
        Matcher matcher = pattern.pattern().matcher(chars);
        boolean isRest = false;
        while (!isRest && matcher.find()) {
            isRest = chars.hasBeenReadTooOften();
            int matchFrom = text.origin(start + input.position(matcher.start()));
            int matchTo = text.origin(start + input.position(isRest ? chars.length() : matcher.end()));
            if (matchFrom < matchTo) {
                action.accept(new Match(matchFrom, matchTo, isRest));
            }
        }
    }

    private static PatternInput input(SearchedText text, int from, int to) {
        int start = text.position(from);
        return new PatternInput(text.bytes, text.offset + start, Math.max(0, text.position(to) - start));
    }
}
