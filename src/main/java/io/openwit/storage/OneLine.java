package io.openwit.storage;

/// Shortens a text from a library or a user to one line, for an alarm or an error message.
final class OneLine {
    private static final int MAX_CHARS = 300;

    private OneLine() {}

    static String of(String message) {
        String line = message.lines().findFirst().orElse("").replaceAll("\\p{Cntrl}", " ");
        return line.length() <= MAX_CHARS ? line : line.substring(0, MAX_CHARS) + "…";
    }
}
