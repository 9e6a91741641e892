package io.openwit.wire.otlp.find;

import com.google.common.base.Preconditions;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/// A few bytes at which a value may be. One pass looks for all clues at once, with a bit for each of their bytes.
///
/// Source: Baeza-Yates and Gonnet, "A new approach to text searching" (Shift-And).
enum Clue {
    ESCAPE(null, "[\\\\%\\e]"),
    AT(Sensitive.EMAIL, "@"),
    CARD(Sensitive.CARD, "\\P{Alnum} [2-6] \\d \\d \\d [-+\\d\\s] \\d \\d"),
    IBAN(Sensitive.IBAN, "\\P{Alnum} \\p{Alpha} \\p{Alpha} \\d \\d"),
    IPV4(Sensitive.IP, "\\d \\. \\d"),
    IPV6(Sensitive.IP, "[^g-zG-Z] : [:\\p{XDigit}]"),
    URL(Sensitive.SECRET, ": / /"),
    ASSIGNMENT(Sensitive.SECRET, "(?i)[densty\"'\\]\\s\\e] [:=]"),
    OPTION(Sensitive.SECRET, "- - [a-z]"),
    SCHEME(Sensitive.SECRET, "(?i)a (?i)[rs] (?i)[ei] (?i)[rc] [\\s+]"),
    JWT(Sensitive.SECRET, "[^-\\w] e y J"),
    PRIVATE_KEY(Sensitive.SECRET, "- B E G"),
    PREFIX(Sensitive.SECRET, "[aehpr-uwx] [bcfikmopr-u] [-_]"),
    CAPITAL_PREFIX(Sensitive.SECRET, "[AS] [KSIG] [Iz.]");

    /// For each byte: the places of clues at which it may stand.
    static final long[] PLACES = new long[256];

    /// The first place of each clue.
    static final long STARTS;

    /// The clue of each place.
    static final List<Clue> OWNERS = new ArrayList<>();

    private final @Nullable Sensitive kind;
    private final String classes;

    static {
        long starts = 0;
        for (Clue clue : values()) {
            starts |= 1L << OWNERS.size();
            for (String each : clue.classes.split(" ", -1)) {
                Pattern allowed = Pattern.compile(each);
                for (char c = 0; c < PLACES.length; c++) {
                    PLACES[c] |= allowed.matcher(String.valueOf(c)).matches() ? 1L << OWNERS.size() : 0;
                }
                OWNERS.add(clue);
            }
        }
        Preconditions.checkState(OWNERS.size() <= Long.SIZE, "the clues have %s bytes", OWNERS.size());
        STARTS = starts;
    }

    /// @param kind null if the clue matters for all kinds
    /// @param classes a class of characters for each byte, with blanks between them
    Clue(@Nullable Sensitive kind, String classes) {
        this.kind = kind;
        this.classes = classes;
    }

    /// The bit of the last place.
    long end() {
        return 1L << OWNERS.lastIndexOf(this);
    }

    boolean isFor(Set<Sensitive> kinds) {
        return kind == null || kinds.contains(kind);
    }

    /// Marks the value at this clue.
    ///
    /// @param last the position of the clue's last byte
    /// @return where the search goes on; 0 if there is no value
    int follow(Text text, int last) {
        return switch (this) {
            case ESCAPE -> 0;
            case AT -> Addresses.email(text, last);
            case CARD -> AccountNumbers.card(text, last - 6);
            case IBAN -> AccountNumbers.iban(text, last - 3);
            case IPV4 -> Addresses.ipv4(text, last - 1);
            case IPV6 -> Addresses.ipv6(text, last - 1);
            case URL -> SecretForms.inUrl(text, last + 1);
            case ASSIGNMENT -> NamedSecrets.assigned(text, last);
            case OPTION -> NamedSecrets.ofOption(text, last);
            case SCHEME -> SecretForms.afterScheme(text, last);
            case JWT -> SecretForms.jwt(text, last - 2);
            case PRIVATE_KEY -> SecretForms.privateKey(text, last - 7);
            case PREFIX, CAPITAL_PREFIX -> SecretForms.apiKey(text, last);
        };
    }
}
