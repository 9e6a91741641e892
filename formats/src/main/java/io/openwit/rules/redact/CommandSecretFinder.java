package io.openwit.rules.redact;

import static io.openwit.rules.redact.FieldNameRedactionHint.CURL_ARGUMENT;
import static io.openwit.rules.redact.FieldNameRedactionHint.MYSQL_ARGUMENT;
import static io.openwit.rules.redact.SearchedText.OUTSIDE;
import static io.openwit.rules.redact.SearchedText.QUOTES;
import static io.openwit.rules.redact.SearchedText.WHITE_SPACE;

import java.util.regex.Pattern;

/// Marks the secrets in `curl -u user:x`, `curl -b name=x` and `mysql -px`. Other programs give these letters other
/// meanings, so an option counts only from its own program's name to the end of its command.
///
/// Source: the manual pages of curl, and of the clients of MySQL and MariaDB.
///
/// The password stays in clear if its program stands directly after a long flag, which may take the name as its value.
public final class CommandSecretFinder {
    private static final Pattern PROGRAM = Pattern.compile("(?:curl|(?:mysql|mariadb)(?:[-_]?(?:admin|backup|binlog"
            + "|check|dump|import|pump|sh|show|slap|upgrade))?)(?:\\.exe)?(?![^\\s\\x00\"',])");

    /// An option whose value is a name and a secret, with the gap before that value. curl lets flags precede it.
    private static final Pattern PAIR_OPTION =
            Pattern.compile("(?:-[0-46#aBfgGiIjJklLMnNOpqRsSvVZ]{0,16}+[uUb]|--(?:proxy-)?user(?![-\\w]))"
                    + "[\\s\\x00\"',=]*+(?!-)");

    /// A key, an option or a command that takes the next word as its value. Other letters often precede a program, as
    /// in `sh -c mysql` and `sudo -E mysql`.
    private static final Pattern TAKES_VALUE =
            Pattern.compile("[-\\w]++=[\"']?|(?:--\\w[-\\w]*+|-[dghloptuvw]|find|mkdir)[ \"',]*+");

    /// The keys and options of [#TAKES_VALUE] before a command.
    private static final Pattern TAKES_COMMAND =
            Pattern.compile("(?i)cmd|command|exe|arg[sv]|entrypoint|msg|message|^a0=|^--rm\\b");

    /// An option that is no port, as those of `docker run -h mysql -p3306:3306` and `ssh -l mysql -p22` are.
    private static final Pattern OWN_OPTION = Pattern.compile("[ \"',]++-(?!p[ \"',]*+\\d++(?:[:\\s]|[\"'],|, ))");

    private static final String BEFORE_WORD = OUTSIDE + WHITE_SPACE + QUOTES + SearchedText.COLOUR + "`=:;|&([";
    private static final String IN_PATH = "/\\:-_.~$(){}%";
    private static final String AFTER_NAME = ":=";
    private static final int NO_QUOTE = -1;

    private CommandSecretFinder() {}

    /// The hint for the arguments of a program, if the text is its name or its path.
    public static FieldNameRedactionHint hintOfProgram(SearchedText text) {
        int name = text.startOfWord(text.length(), "-_.");
        boolean isProgram = name < text.length() && endOfProgram(text, name) == text.length();
        return !isProgram ? FieldNameRedactionHint.NONE : text.at(name) == 'c' ? CURL_ARGUMENT : MYSQL_ARGUMENT;
    }

    /// Whether a program's name between two elements of an array is only the value of an option, as it is in
    /// `sudo -u mysql mkdir`.
    ///
    /// @param isLast whether `next` ends the array
    public static boolean isValueBetween(SearchedText before, SearchedText next, boolean isLast) {
        boolean followsFlag = before.length() == 2 && before.at(0) == '-'
                && OWN_OPTION.matcher(" " + next.head(0) + (isLast ? "" : " ")).lookingAt();
        return !followsFlag && takesValue(before.head(0));
    }

    /// Whether the element after this one is a name and a secret.
    public static boolean isPairOption(SearchedText element) {
        return element.length() > 0 && element.after(0, PAIR_OPTION) == element.length();
    }

    /// Marks in a text whose hint is [that of an argument][FieldNameRedactionHint#isArgument]. It may have several.
    static void markArgument(SearchedText text, FieldNameRedactionHint hint) {
        boolean isPair = hint == FieldNameRedactionHint.PAIR_ARGUMENT;
        int value = isPair ? 0 : valueOfOption(text, 0, hint == CURL_ARGUMENT);
        if (isPair || value > 0) {
            markValue(text, value, text.length(), hint != MYSQL_ARGUMENT);
        } else {
            markOptions(text, 0, hint == CURL_ARGUMENT);
        }
    }

    /// Marks in all commands of a text, in one pass for curl and one for the clients of MySQL.
    static void markCommands(SearchedText text) {
        for (char first : new char[] {'c', 'm'}) {
            for (int at = text.next(0, first, first); at < text.length(); at = text.next(at + 1, first, first)) {
                int end = endOfProgram(text, at);
                if (end > at) {
                    at = markOptions(text, text.isIn(end, QUOTES) ? end + 1 : end, first == 'c');
                }
            }
        }
    }

    /// Returns `from` if no program's name begins there. A URL and `/var/lib/mysql` are no programs.
    private static int endOfProgram(SearchedText text, int from) {
        boolean hasPath = text.isIn(from - 1, "/\\") && !text.hasBefore(from, "/lib/");
        boolean mayBeName = text.has(from, "curl") || text.has(from, "mysql") || text.has(from, "mariadb");
        if (!mayBeName || !(hasPath || text.isIn(from - 1, BEFORE_WORD))) {
            return from;
        }
        int word = hasPath ? text.startOfWord(from, IN_PATH) : from;
        int end = text.after(from, PROGRAM);
        int before = text.startOfWord(SecretNameClassifier.endOfName(text, word, QUOTES + " ,="), "-_");
        boolean beginsQuotedCommand = text.isIn(word - 1, QUOTES) && text.at(end) == ' ';
        // In `time -p mysql -px` the letter is a flag.
        boolean followsFlag =
                text.at(before) == '-' && text.isIn(before + 2, QUOTES + " ,") && text.has(end, OWN_OPTION);
        boolean isValue = !beginsQuotedCommand && !followsFlag && takesValue(text.string(before, word));
        return isValue || text.string(word, from).contains("://") ? from : end;
    }

    private static boolean takesValue(String word) {
        return TAKES_VALUE.matcher(word).matches() && !TAKES_COMMAND.matcher(word).find();
    }

    /// @return the end of the command
    private static int markOptions(SearchedText text, int from, boolean isCurl) {
        int quote = NO_QUOTE;
        int endOfOption = from;
        int at = from;
        for (; at < text.length() && (quote != NO_QUOTE || at < endOfOption || !endsCommand(text, at)); at++) {
            if (quote == NO_QUOTE && text.isIn(at, QUOTES)) {
                quote = at;
            } else if (quote != NO_QUOTE && text.at(at) == text.at(quote) && text.width(at) <= text.width(quote)) {
                quote = NO_QUOTE;
            } else if (at >= endOfOption && text.at(at) == '-' && text.isIn(at - 1, BEFORE_WORD)) {
                endOfOption = markOption(text, at, isCurl);
            }
        }
        return at;
    }

    private static boolean endsCommand(SearchedText text, int at) {
        boolean endsLine = text.at(at) == '\n' && text.at(at - 1) != '\\' && !text.hasBefore(at, "\\\r");
        boolean endsOuterString = SecretValueMarker.endsJsonString(text, at)
                || (text.isIn(at, QUOTES) && !text.isBlankOrControl(at - 1) && text.isBlankOrControl(at + 1));
        boolean followsOtherKey = text.at(at) == ':' && text.isIn(at - 1, QUOTES) && !text.endsWith(at - 1, "args");
        return endsLine || endsOuterString || followsOtherKey || text.at(at) == '|' || text.has(at, "; ")
                || text.has(at, "&&") || text.has(at, " & ");
    }

    /// @return the end of the option's value, or `dash` for any other option
    private static int markOption(SearchedText text, int dash, boolean isCurl) {
        int value = valueOfOption(text, dash, isCurl);
        if (value == dash) {
            return dash;
        }
        int opening = text.isWord(value - 1) || text.at(value - 1) == '=' ? dash - 1 : value - 1;
        int end = text.isIn(opening, QUOTES) ? SecretValueMarker.closingQuote(text, opening, text.length()) : value;
        if (end == value || text.at(end + 1) == ':') {
            end = endOfWord(text, dash, end == value ? value : end + 1);
        }
        markValue(text, value, end, isCurl);
        return end;
    }

    /// Returns `dash` if the option has no secret.
    private static int valueOfOption(SearchedText text, int dash, boolean isCurl) {
        return isCurl ? text.after(dash, PAIR_OPTION) : text.has(dash, "-p") ? dash + "-p".length() : dash;
    }

    /// The end of a word whose secret may be in quotes, as in `-p'a b'` and `ann:"a b"`, without the closing quote.
    private static int endOfWord(SearchedText text, int dash, int from) {
        int quote = text.isIn(from, QUOTES) ? from : text.afterWord(from, "-_.@" + AFTER_NAME);
        boolean opensQuotes = text.isIn(quote, QUOTES) && (quote == from || text.isIn(quote - 1, AFTER_NAME))
                && !text.isBlankOrControl(quote + 1) && !text.isIn(quote + 1, ",]")
                && !SecretValueMarker.endsJsonString(text, quote);
        return opensQuotes ? SecretValueMarker.closingQuote(text, quote, text.length())
                : SecretValueMarker.endOfUnquoted(text, dash, from, text.length(), false);
    }

    /// @param hasName whether the secret follows a name. A token can stand in place of the name, as in `-u TOKEN:`
    private static void markValue(SearchedText text, int value, int end, boolean hasName) {
        int from = value;
        while (hasName && from <= end && (from == value || !text.isIn(from - 1, AFTER_NAME))) {
            from++;
        }
        if (hasName && from == end && FieldNameRedactionHint.SIGNATURE.fits(text, value, end - 1)) {
            text.fallback().mark(value, end - 1, SensitiveKind.SECRET);
        }
        text.fallback().mark(text.isIn(from, QUOTES) ? from + 1 : from, end, SensitiveKind.SECRET);
    }
}
