package io.openwit.reference;

import static io.openwit.reference.PageText.code;

import io.openwit.telemetry.RequestTrace;
import io.openwit.telemetry.Stage;
import io.openwit.telemetry.StageSpanAttribute;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/// The spans, from [Stage] and [StageSpanAttribute].
final class SpansPage implements Page {
    private static final List<String> REQUEST = List.of(
            code(RequestTrace.SPAN),
            "gateway",
            "From the arrival of a request or a run of records until its answer. Fails unless it is accepted.",
            "`source`, `tenant`, `signal`, `bytes`");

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
        return new PageText("Spans", "Stage.java and StageSpanAttribute.java")
                .paragraph(
                        """
                                A node sends spans about its own work to `observability.tracing.endpoint`, if that is set.
                                A traced request becomes a child of the client's `traceparent` if that is sampled, and otherwise links to it.
                                A batch is traced if it has rows of a traced request, and up to 32 links in a span connect the two traces.
                                If the gateway does not trace, other nodes sample batches of logs and metrics by their own ratio, and those traces have no root.
                                The node traces neither redrives nor requests with its own spans, and drops spans rather than delay requests.
                                The resource of the node's spans has `openwit` as `service.name`, and the node's id as `service.instance.id`.

                                | trace | root | children of the root |
                                |---|---|---|
                                | a request | `request` | `authenticate`, `decode` |
                                | a batch | `batch` | `append`, `force`, `plan`, `transfer`, `forward`, `store` |

                                The histogram `openwit_stage_seconds` has the durations of the stages, also without tracing.
                                For `request` that is `openwit_request_seconds`.
                                """)
                .table(List.of("span", "role", "what it covers", "attributes"),
                        Stream.concat(Stream.of(REQUEST), Stream.of(Stage.values()).map(SpansPage::row)))
                .heading(2, "Attributes")
                .table(
                        List.of("attribute", "meaning"),
                        Stream.of(StageSpanAttribute.values())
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
