package io.openwit.wire.loglines;

import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Finds the level among the first words of a line of text.
///
/// A word counts as the level if it is in capitals, comes first, or is marked as in `[warn]` and `level=warn`. Rules
/// discard the rows below INFO, so such a level must also be clear: it is no part of a sentence, and no higher level
/// follows that would make it the name of a logger.
final class LineLevelFinder {
    /// The level is one of the first words after the time, after a thread, a process or a logger.
    private static final int MAX_WORDS = 4;

    /// A higher level overrules one below INFO only within so many words.
    private static final int MAX_OVERRULING_WORDS = 16;

    private static final String NAMED = "level=";
    private static final Pattern WORD = Pattern.compile(
            "\\[(?:\\w*+:)? *+([^\\[\\]]*+)]|(?:" + NAMED + "|\\w++\\.(?=[A-Z]++:))?(\\w[\\w.@/#=-]*+)");
    private static final Pattern HOST_AND_PROCESS = Pattern.compile(" [a-z][\\w.-]*+ [\\w./-]++\\[\\d++]:");

    /// A word of a sentence, and what follows one. `main` is rather a thread, and `a.B` a logger.
    private static final Pattern PROSE = Pattern.compile("(?!main$)[A-Z]?[a-z]++|[A-Z]++");

    private static final Pattern SENTENCE_GOES_ON = Pattern.compile("$| [\\p{L}\\d]++(?![.:]\\w)| /");

    /// Levels of some logger that are mostly ordinary words.
    private static final Set<String> ORDINARY = Set.of("log", "note", "config", "success", "fine", "information");

    private static final String DEBUG = "DEBUG";

    /// @param isNamed whether `level=` stands before the word
    /// @param isApart whether a separator follows the word, such as `:`, ` - ` or a tab
    /// @param isProse whether the word may be a part of a sentence
    private record Word(String text, boolean isMarked, boolean isNamed, boolean isApart, boolean isProse) {
        int severity() {
            boolean mayBeLevel = text.chars().allMatch(Character::isLetter) && !text.equalsIgnoreCase("http");
            return mayBeLevel && (isMarked || text.length() > 2) ? LogSeverities.ofName(text) : 0;
        }

        boolean isInCapitals() {
            return text.equals(text.toUpperCase(Locale.ROOT));
        }

        boolean isOrdinary() {
            return ORDINARY.contains(text.toLowerCase(Locale.ROOT));
        }
    }

    private final String line;
    private final Matcher words;

    private LineLevelFinder(String line, int from) {
        this.line = line;
        words = WORD.matcher(line).region(from, line.length());
    }

    /// @param hasHost whether the first word may be the host, as in syslog
    /// @return empty if the line has no level
    static String after(String line, int from, boolean hasHost) {
        Matcher sender = HOST_AND_PROCESS.matcher(line).region(from, line.length());
        return sender.lookingAt()
                ? new LineLevelFinder(line, sender.end()).find(0)
                : new LineLevelFinder(line, from).find(hasHost ? -1 : 0);
    }

    private String find(int proseAtStart) {
        int prose = proseAtStart;
        for (int i = 0; i < MAX_WORDS && words.find(); i++) {
            Word word = word();
            int severity = word.isMarked || word.isInCapitals() || (i == 0 && !word.isOrdinary()) ? word.severity() : 0;
            if (severity >= LogSeverities.INFO) {
                return word.text;
            }
            if (severity > 0 && (word.isNamed || isClear(word, prose))) {
                boolean mayBeLogger = !word.isNamed && (word.isMarked || !word.text.equals(DEBUG));
                return mayBeLogger ? overruled(word) : word.text;
            }
            prose += word.isProse ? 1 : 0;
        }
        return "";
    }

    private Word word() {
        String text = words.group(words.start(1) < 0 ? 2 : 1).strip();
        boolean isMarked = text.length() < words.end() - words.start();
        boolean isApart = isMarked || !SENTENCE_GOES_ON.matcher(line).region(words.end(), line.length()).lookingAt();
        boolean isProse =
                !isMarked && (!isApart || line.startsWith(" [", words.end())) && PROSE.matcher(text).matches();
        return new Word(text, isMarked, isMarked && line.startsWith(NAMED, words.start()), isApart, isProse);
    }

    /// `[config]` is rather a logger, and `TRACE /` a request.
    ///
    /// @param prose the number of words of a sentence before the level. One such word may be a service
    private boolean isClear(Word level, int prose) {
        if (level.text.equalsIgnoreCase("config") || (level.isOrdinary() && !level.isInCapitals())) {
            return false;
        }
        return level.isApart
                ? prose <= (level.isInCapitals() ? 1 : 0)
                : prose <= 0 && level.isInCapitals() && !line.startsWith("TRACE /", words.start());
    }

    /// Returns a higher level that follows before the message begins, or else the low one.
    private String overruled(Word low) {
        int prose = 0;
        for (int i = 0; i < MAX_OVERRULING_WORDS && words.find(); i++) {
            Word word = word();
            boolean standsOut = word.isInCapitals()
                    ? prose <= (low.text.equals(DEBUG) ? 0 : 1)
                    : prose <= (word.isMarked ? 1 : 0) && word.isApart && !word.isOrdinary() && !low.isInCapitals();
            if ((word.isNamed || standsOut) && word.severity() >= LogSeverities.INFO) {
                return word.text;
            }
            prose += word.isProse ? 1 : 0;
        }
        return low.text;
    }
}
