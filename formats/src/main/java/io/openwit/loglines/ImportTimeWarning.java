package io.openwit.loglines;

/// Why the time that `import` gives a row may be wrong.
///
/// @param zone as the line or `--zone` names it; empty if the doubt is not about a zone
public record ImportTimeWarning(Kind kind, String zone) {
    public static final ImportTimeWarning NONE = new ImportTimeWarning(Kind.NONE, "");
    public static final ImportTimeWarning NO_TIME = new ImportTimeWarning(Kind.NO_TIME, "");
    public static final ImportTimeWarning UNKNOWN_FORM = new ImportTimeWarning(Kind.UNKNOWN_FORM, "");

    public enum Kind {
        NONE,
        NO_TIME,
        /// A line of text seems to have a time, which was not read.
        UNKNOWN_FORM,
        UNKNOWN_ZONE,
        /// The local time exists twice or not at all.
        CLOCK_CHANGE,
        /// The time is in JSON within a string, which is sent unchanged.
        ZONE_NOT_APPLIED
    }

    /// Whether the word after the time is certainly a zone, but one with several meanings.
    public boolean hasAmbiguousZone() {
        return kind == Kind.UNKNOWN_ZONE && TimeZoneNameResolver.isAmbiguous(zone);
    }

    /// The warning for the first row with this doubt.
    public String warning() {
        return switch (kind) {
            case NONE -> "";
            case NO_TIME -> "no time was recognised, so this row and others like it are dated at their arrival";
            case UNKNOWN_FORM ->
                "the form of this time is unknown or ambiguous, so this row and others like it get the time of an"
                        + " earlier line";
            case UNKNOWN_ZONE ->
                "the zone " + zone + " is ambiguous or unknown, so this row and others like it have a wrong time"
                        + " unless --zone names their region";
            case CLOCK_CHANGE ->
                "the clocks of " + zone + " change at this time, so this row and others like it may be an hour off"
                        + " if the order of the lines does not show the change";
            case ZONE_NOT_APPLIED ->
                "--zone does not apply to JSON within a string, so this time and others like it are read as UTC";
        };
    }
}
