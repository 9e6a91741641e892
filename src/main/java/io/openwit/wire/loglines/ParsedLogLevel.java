package io.openwit.wire.loglines;

import io.openwit.wire.loglines.LogFieldNames.Name;
import io.openwit.wire.loglines.LogSeverities.Scale;

/// The level of a log line, and what it means. Reused; not thread-safe.
public final class ParsedLogLevel {
    private static final int MAX_DIGITS = 9;

    /// Added to the rank of a name that no logger is known to use, so that any known level wins.
    private static final int UNKNOWN_RANK = 1000;

    /// What the line has: nothing, a name that no logger is known to use, or a known name or number.
    private enum Kind {
        NONE,
        UNKNOWN_NAME,
        NAME,
        NUMBER
    }

    private Kind kind = Kind.NONE;
    private int rank;

    /// The severity number of a name, or the number as it is written.
    private int value;

    private Scale scale = Scale.ANY;

    /// The severity number that the line gives beside its level; 0 if it gives none.
    private int explicit;

    private boolean ofSyslog;
    private boolean ofSerilog;
    private boolean ofWindows;

    /// The severity number of [LogFieldNames#LEVEL] if the line is an event of Windows, even if a name wins as its
    /// text.
    private int inWindows;

    /// Begins a line.
    public void clear() {
        kind = Kind.NONE;
        rank = Integer.MAX_VALUE;
        explicit = 0;
        ofSyslog = false;
        ofSerilog = false;
        ofWindows = false;
        inWindows = LogSeverities.UNKNOWN;
    }

    /// Notes the name of a member, because some loggers can only be recognised by their other members.
    void see(LogFieldNameCache.Key key) {
        ofSyslog |= key.isOfSyslog;
        ofSerilog |= key.isOfSerilog;
        ofWindows |= key.isOfWindows;
    }

    /// Takes the value of a member, unless it is no level or has a higher rank than the level before.
    ///
    /// @param isText whether the value is a string in JSON
    public boolean take(Name name, String written, boolean isText) {
        Kind found;
        int read;
        if (isNumber(written)) {
            read = Integer.parseInt(written);
            found = LogSeverities.ofNumber(read, name.scale()) == LogSeverities.UNKNOWN ? Kind.NONE : Kind.NUMBER;
            inWindows = name.equals(LogFieldNames.LEVEL) ? LogSeverities.ofNumber(read, Scale.WINDOWS) : inWindows;
        } else {
            read = LogSeverities.ofName(written);
            found = read != LogSeverities.UNKNOWN ? Kind.NAME
                    : isText && !written.isBlank() ? Kind.UNKNOWN_NAME
                            : Kind.NONE;
        }
        // Windows translates the names of its levels.
        boolean isUnknown = found == Kind.UNKNOWN_NAME && name.scale() != Scale.WINDOWS;
        int itsRank = isUnknown ? UNKNOWN_RANK + name.rank() : name.rank();
        if (found == Kind.NONE || name.guarded() && found != Kind.NAME || itsRank >= rank) {
            return false;
        }
        rank = itsRank;
        kind = found;
        value = read;
        scale = name.scale();
        return true;
    }

    /// Takes a severity number of OpenTelemetry, or the name of one.
    boolean takeNumber(String written) {
        int number = isNumber(written)
                ? LogSeverities.ofNumber(Integer.parseInt(written), Scale.OTEL)
                : LogSeverities.ofName(written);
        explicit = Math.max(number, 0);
        return number != LogSeverities.UNKNOWN;
    }

    private static boolean isNumber(String written) {
        int digits = 0;
        while (digits < written.length() && written.charAt(digits) >= '0' && written.charAt(digits) <= '9') {
            digits++;
        }
        return digits > 0 && digits <= MAX_DIGITS && digits == written.length();
    }

    /// The rank of the level's member, as in [Name], but higher than all of them if no logger is known to use the
    /// level.
    int rank() {
        return rank;
    }

    /// Whether the severity number says all that the line says, so that no text is needed.
    boolean isSeverityNumber() {
        return kind == Kind.NUMBER && !ofWindows && value == severity();
    }

    /// The severity number of OpenTelemetry; 0 if it is unknown.
    public int severity() {
        if (explicit > 0) {
            return explicit;
        }
        if (ofWindows && !ofSyslog && inWindows != LogSeverities.UNKNOWN) {
            return inWindows;
        }
        return switch (kind) {
            case NONE -> ofSerilog ? LogSeverities.INFO : 0; // Serilog leaves out this level
            case UNKNOWN_NAME -> 0;
            case NAME -> value;
            case NUMBER -> {
                int syslog = ofSyslog ? LogSeverities.ofNumber(value, Scale.SYSLOG) : LogSeverities.UNKNOWN;
                yield syslog != LogSeverities.UNKNOWN ? syslog : LogSeverities.ofNumber(value, scale);
            }
        };
    }
}
