package io.openwit.wire.rules;

import io.openwit.wire.redact.SensitiveKind;
import io.openwit.wire.redact.UserPattern;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;

/// What the gateway searches for in the texts of rows: `normalisation.redact`.
///
/// @param hashes whether a replacement has the keyed hash of its value
/// @param except keys of attributes that are not searched; a `*` at the end as in [Normalisation#drop]
public record Redaction(
        Set<SensitiveKind> find, SortedMap<String, UserPattern> patterns, boolean hashes, List<String> except) {
    public static final Redaction NONE = of(Set.of());

    /// Masks these kinds everywhere.
    public static Redaction of(Set<SensitiveKind> find) {
        return new Redaction(find, Collections.emptySortedMap(), false, List.of());
    }

    public boolean isOn() {
        return !find.isEmpty() || !patterns.isEmpty();
    }

    /// Whether these rules hide a value that the others may leave.
    public boolean hidesMoreThan(Redaction other) {
        return isOn() && !(other.find.containsAll(find)
                && other.patterns.values().containsAll(patterns.values())
                && except.containsAll(other.except));
    }
}
