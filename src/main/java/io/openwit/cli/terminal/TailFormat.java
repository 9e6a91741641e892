package io.openwit.cli.terminal;

import io.openwit.admin.JsonWriter;
import io.openwit.base.process.TerminalText;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// How `tail` prints a row of `/api/tail`.
public enum TailFormat {
    TEXT,
    JSON;

    /// The time up to its milliseconds.
    private static final int TIME_CHARS = "2026-01-31T12:00:00.000".length();

    /// One line that is safe for a terminal, without its end.
    public String line(Map<?, ?> row) {
        return TerminalText.line(switch (this) {
            case TEXT -> text(row);
            case JSON -> JsonWriter.compact(row);
        });
    }

    private static String text(Map<?, ?> row) {
        StringBuilder line = new StringBuilder();
        line.append(row.get("time") instanceof String time ? time.substring(0, TIME_CHARS) + "Z" : "-");
        line.append(' ').append(row.get("tenant")).append(' ').append(textOr(row.get("service"), "-"));
        line.append(' ').append(textOr(row.get("severity_text"), String.valueOf(row.get("signal"))));
        line.append(Boolean.TRUE.equals(row.get("duplicate")) ? " [duplicate] " : " ");
        line.append(textOr(row.get("text"), "-"));
        if (row.get("attributes") instanceof Map<?, ?> attributes) {
            attributes.forEach((key, value) -> line.append(' ').append(key).append('=').append(word(value)));
        }
        if (row.get("trace_id") instanceof String trace) {
            line.append(" trace_id=").append(trace);
        }
        return line.toString();
    }

    private static String textOr(@Nullable Object value, String otherwise) {
        return value instanceof String text && !text.isEmpty() ? text : otherwise;
    }

    private static String word(@Nullable Object value) {
        String text = textOr(value, "");
        return text.contains(" ") || text.contains("\"") ? JsonWriter.compact(text) : text;
    }
}
