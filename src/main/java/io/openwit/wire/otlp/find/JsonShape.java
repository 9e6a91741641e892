package io.openwit.wire.otlp.find;

import java.util.Arrays;
import java.util.regex.Pattern;

/// Tells the syntax of JSON in a text from its content. The JSON may stand among other text, and in strings of other
/// JSON. It ends at its last bracket or its first flaw.
public final class JsonShape {
    /// Brackets, quotes, colons, commas and the blanks between them.
    private static final byte SYNTAX = -1;

    /// JSON that is nested more deeply in strings counts as content.
    private static final int MAX_WIDTH = 64;

    private static final byte[] NO_JSON = {};
    private static final String BLANKS = " \t\r\n";
    private static final Pattern BARE = Pattern.compile("true|false|null|-?\\d++(?:\\.\\d++)?(?:[eE][-+]?\\d++)?");

    private final Text text;

    /// For each position: [#SYNTAX], 0, or in a number or literal the [Text#width] of a quote beside it.
    private byte[] roles = NO_JSON;

    public JsonShape(Text text) {
        this.text = text;
        content(0, 0);
    }

    public boolean isSyntax(int i) {
        return i < roles.length && roles[i] == SYNTAX;
    }

    /// Whether a position is in a number or a literal.
    public boolean isBare(int i) {
        return i >= 0 && i < roles.length && roles[i] > 0;
    }

    /// The quote that a string needs in place of a bare value.
    public String quote(int i) {
        return Integer.bitCount(roles[i]) == 1 ? "\\".repeat(roles[i] - 1) + '"'
                : roles[i] == 3 ? "%22" : "\\".repeat(roles[i] - 5) + "u0022";
    }

    /// Passes over content, and returns the position of the quote that ends it.
    ///
    /// @param width of that quote; 0 for the whole text
    private int content(int from, int width) {
        int at = from;
        while (at < text.length() && !(text.at(at) == '"' && text.width(at) <= width)) {
            at = (text.at(at) | 0x20) == '{' ? brackets(at, width) : at + 1;
        }
        return at;
    }

    /// Passes over the JSON that begins with a bracket, or else over what shows that there is none.
    private int brackets(int from, int outerWidth) {
        int first = text.behind(from, "{[" + BLANKS);
        int quote = text.at(from) == '{' ? first : text.behindWord(first, "{}[],.+-" + BLANKS);
        boolean hasQuote = text.at(quote) == '"' && text.width(quote) > outerWidth;
        boolean isAll = text.at(quote - 1) == ']' && text.isIn(from - 1, "\0\"") && text.isIn(quote, "\0\"");
        int width = hasQuote ? text.width(quote) : Math.max(1, 2 * outerWidth);
        if (!(hasQuote || isAll) || width > MAX_WIDTH) {
            return quote;
        }
        roles = roles.length > 0 ? roles : new byte[text.length()];
        int end = values(from, width);
        // In `[main] INFO {"a":1}`, the JSON begins at the last bracket.
        int next = quote;
        while (next > end && text.isIn(next - 1, "{[" + BLANKS)) {
            next--;
        }
        return Math.max(end, next);
    }

    private int values(int from, int width) {
        int at = from;
        int depth = 0;
        do {
            if (text.isIn(at, "{}[],:" + BLANKS)) {
                depth += text.isIn(at, "{[") ? 1 : text.isIn(at, "}]") ? -1 : 0;
                roles[at++] = SYNTAX;
            } else if (text.at(at) == '"' && text.width(at) == width) {
                roles[at] = SYNTAX;
                at = content(at + 1, width);
                if (at == text.length() || text.width(at) < width) {
                    break;
                }
                roles[at++] = SYNTAX;
            } else {
                int end = text.behindWord(at, "+-.");
                if (!text.isIn(text.behind(end, BLANKS), ",}]") || !BARE.matcher(text.string(at, end)).matches()) {
                    break;
                }
                Arrays.fill(roles, at, end, (byte) width);
                at = end;
            }
        } while (depth > 0);
        return at;
    }
}
