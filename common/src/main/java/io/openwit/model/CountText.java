package io.openwit.model;

import java.util.Locale;

/// Writes a number for people, mostly with its noun: `1 row`, `2 batches`.
public final class CountText {
    private CountText() {}

    /// @param noun in the singular; its plural must be regular
    public static String count(long number, String noun) {
        return count(number, noun, noun + (noun.endsWith("ch") ? "es" : "s"));
    }

    /// For words that differ in more than the noun, such as `row was` and `rows were`.
    public static String count(long number, String singular, String plural) {
        return number + " " + (number == 1 ? singular : plural);
    }

    /// A number with its thousands set apart, in every locale as in `12,345`.
    public static String grouped(long number) {
        return String.format(Locale.ROOT, "%,d", number);
    }
}
