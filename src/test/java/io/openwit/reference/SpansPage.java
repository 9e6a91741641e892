package io.openwit.reference;

import static io.openwit.reference.PageText.code;

import io.openwit.telemetry.SpanAttribute;
import io.openwit.telemetry.Stage;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The spans, from [Stage] and [SpanAttribute].
final class SpansPage implements Page {
    @Override
    public Path path() {
        return Path.of("docs/reference/spans.md");
    }

    @Override
    public Stream<String> names() {
        return Stream.of(Stage.values()).map(stage -> "span " + stage.label());
    }

    @Override
    public String text() {
        return new PageText("Spans", "Stage.java and SpanAttribute.java")
                .paragraph(
                        """
                                A node sends spans about its own work to `observability.tracing.endpoint`, if that is set.
                                `observability.tracing.sampling_ratio` sets the share that is sent.
                                Their resource has `service.name` `openwit`, and the node's id as `service.instance.id`.
                                Each span is a trace of its own; the attributes relate the spans to each other.

                                The histogram `openwit_stage_seconds` has the durations of the same stages, also without tracing.
                                """)
                .table(List.of("span", "role", "what it covers", "attributes"),
                        Stream.of(Stage.values()).map(SpansPage::row))
                .heading(2, "Attributes")
                .table(
                        List.of("attribute", "meaning"),
                        Stream.of(SpanAttribute.values())
                                .map(attribute -> List.of(code(attribute.key()), attribute.meaning())))
                .toString();
    }

    private static List<String> row(Stage stage) {
        String attributes = stage.attributes().stream()
                .map(attribute -> code(attribute.key()))
                .collect(Collectors.joining(", "));
        return List.of(code(stage.label()), stage.role().label(), stage.meaning(), attributes);
    }
}
