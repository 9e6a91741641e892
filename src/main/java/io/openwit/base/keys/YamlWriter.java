package io.openwit.base.keys;

import static java.util.stream.Collectors.joining;

import io.openwit.base.keys.YamlValue.Empty;
import io.openwit.base.keys.YamlValue.Field;
import io.openwit.base.keys.YamlValue.Fields;
import io.openwit.base.keys.YamlValue.Items;
import io.openwit.base.keys.YamlValue.Text;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Writes values in one line each, so that [YamlReader] reads the same values.
public final class YamlWriter {
    private static final Pattern PLAIN = Pattern.compile("(?!(?i:null)$)\\w[\\w.-]*");
    private static final Pattern ESCAPED = Pattern.compile("[\"\\\\\\p{C}\\p{Zl}\\p{Zp}]");

    private YamlWriter() {}

    /// `NAME: VALUE`.
    public static String field(String name, YamlValue value) {
        return text(name) + ": " + value(value);
    }

    /// A text in double quotes. The reader would take an unescaped `${` for a variable.
    public static String quoted(String text) {
        return ESCAPED.matcher(text.replace("${", "$${"))
                .replaceAll(found -> Matcher.quoteReplacement(switch (found.group()) {
                    case "\"", "\\" -> "\\" + found.group();
                    default -> "\\U%08x".formatted(found.group().codePointAt(0));
                })).transform(escaped -> '"' + escaped + '"');
    }

    private static String value(YamlValue value) {
        return switch (value) {
            case Empty _ -> "null";
            case Text(String text, _) -> text(text);
            case Items(List<YamlValue> items, _) ->
                items.stream().map(YamlWriter::value).collect(joining(", ", "[", "]"));
            case Fields(Map<String, Field> fields, _) -> fields.entrySet().stream()
                    .map(each -> field(each.getKey(), each.getValue().value())).collect(joining(", ", "{", "}"));
        };
    }

    private static String text(String text) {
        return PLAIN.matcher(text).matches() ? text : quoted(text);
    }
}
