package io.openwit.wire.otlp.find;

import java.util.Locale;

/// The built-in kinds of values that `normalisation.redact.find` can name.
public enum Sensitive {
    EMAIL,
    CARD,
    IBAN,
    IP,
    SECRET;

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
