package io.openwit.wire.otlp.loglines;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.wire.otlp.loglines.LogNames.Field;
import io.openwit.wire.otlp.loglines.LogNames.Name;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class LogNamesTest {
    private static final Pattern ROW = Pattern.compile("(?m)^\\| `([a-z_]+)`[^|]*\\| (`[^|]+) \\|$");
    private static final Pattern NAME = Pattern.compile("`\"?([^`\"]+)\"?`");

    /// The rows of the table in the document, by their first column.
    private static final Map<String, Field> FIELDS = Map.of(
            "time", Field.TIME,
            "severity_text", Field.SEVERITY,
            "severity", Field.SEVERITY_NUMBER,
            "body", Field.BODY,
            "trace_id", Field.TRACE_ID,
            "span_id", Field.SPAN_ID,
            "service_name", Field.SERVICE,
            "resource", Field.RESOURCE);

    @Test
    void theDocumentListsEachNameInTheOrderInWhichTheyWin() throws Exception {
        String page = Files.readString(Path.of("docs/reference/sources.md"));
        String table = page.substring(page.indexOf("### Names"), page.indexOf("### Times"));
        Set<String> listed = new HashSet<>();
        for (MatchResult row : ROW.matcher(table).results().toList()) {
            int rank = -1;
            for (MatchResult written : NAME.matcher(row.group(2)).results().toList()) {
                byte[] bytes = written.group(1).getBytes(UTF_8);
                String plain = LogNames.plain("", bytes, 0, bytes.length);
                Name name = LogNames.find(plain);
                assertThat(name).as(written.group(1)).isNotNull();
                assertThat(name.field()).as(written.group(1)).isEqualTo(FIELDS.get(row.group(1)));
                assertThat(name.rank()).as(written.group(1)).isGreaterThanOrEqualTo(rank);
                rank = name.rank();
                listed.add(plain);
            }
        }
        assertThat(listed).isEqualTo(LogNames.NAMES.keySet());
    }
}
