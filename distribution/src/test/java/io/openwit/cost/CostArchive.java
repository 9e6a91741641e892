package io.openwit.cost;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.admin.AdminPageJson;
import io.openwit.nodes.Ended;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// An archive on which `openwit cost` runs.
final class CostArchive extends ArchivedRequests {
    private final Path data;

    CostArchive(Path data, Random random) throws IOException {
        super(data, random);
        this.data = data;
    }

    /// Writes a configuration whose output `vendor` has this `select`.
    String draft(String select) throws IOException {
        return Files.writeString(data.resolve("draft.yaml"),
                "outputs:\n- name: vendor\n  otlp.endpoint: http://127.0.0.1:1\n"
                        + (select.isBlank() ? "" : "  select:\n" + select.indent(4)))
                .toString();
    }

    CostReport costWith(String select) throws Exception {
        return cost("--config", draft(select), "--output", "vendor");
    }

    CostReport cost(String... options) throws Exception {
        String json = text(Stream.concat(Stream.of("--format", "json"), Stream.of(options)).toArray(String[]::new));
        return AdminPageJson.read(new ByteArrayInputStream(json.getBytes(UTF_8)), CostReport.class);
    }

    String text(String... options) throws Exception {
        Ended ended = Ended.openwit(data,
                Stream.concat(Stream.of("cost", data.toString()), Stream.of(options)).toArray(String[]::new));
        assertThat(ended.code()).as(ended.errors()).isZero();
        return ended.out();
    }

    /// The keys of a suggestion take the place of those in a `select`.
    static String pasted(String select, String suggestion) {
        Map<String, String> keys = new LinkedHashMap<>();
        Stream.of(select, suggestion).flatMap(Pattern.compile("\n(?=\\w)")::splitAsStream)
                .filter(key -> !key.isEmpty()).forEach(key -> keys.put(key.substring(0, key.indexOf(':')), key));
        return String.join("\n", keys.values());
    }
}
