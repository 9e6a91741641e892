package io.openwit.packaging;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.openwit.testing.Command;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.StreamSupport;
import org.snakeyaml.engine.v2.api.Load;
import org.snakeyaml.engine.v2.api.LoadSettings;

/// The objects that Helm renders from the chart, for the release and the namespace of `docs/kubernetes.md`.
///
/// @param yaml the output of `helm template`
record Release(String yaml) {
    static final String CHART = "packaging/helm/openwit";
    static final String NAMESPACE = "telemetry";
    static final String OLDEST_KUBERNETES = "1.27.0";

    /// The values that a single node needs.
    static final String SINGLE = "image.repository=registry.example/openwit,tls.secretName=openwit-tls,"
            + "secrets.clientTokens.shop=token-of-shop,secrets.adminToken=token-of-operators";

    /// The values that a cluster needs.
    static final String CLUSTER = SINGLE + ",mode=cluster,secrets.nodeToken=token-of-nodes,"
            + "secrets.gossipSecret=0123456789abcdef0123456789abcdef,"
            + "secrets.postgresUrl=postgresql://openwit:password@db.example/openwit?sslmode=prefer";

    /// @param values each as for `--set`
    /// @throws IOException Helm refuses the values; the message has its output
    static Release of(String... values) throws IOException, InterruptedException {
        return new Release(helm(List.of("template", "openwit"), values));
    }

    /// Runs a command of Helm on the chart. It gets no cluster to talk to.
    static String helm(List<String> command, String... values) throws IOException, InterruptedException {
        List<String> words = new ArrayList<>(List.of(Linters.helm()));
        words.addAll(command);
        words.addAll(List.of(
                CHART, "--namespace", NAMESPACE, "--kube-version", OLDEST_KUBERNETES, "--kubeconfig", "/dev/null"));
        for (String value : values) {
            words.addAll(List.of("--set", value));
        }
        return new Command(words).run();
    }

    static List<JsonNode> documents(String yaml) {
        ObjectMapper mapper = new ObjectMapper();
        Iterable<Object> documents = new Load(LoadSettings.builder().build()).loadAllFromString(yaml);
        return StreamSupport.stream(documents.spliterator(), false).<JsonNode>map(mapper::valueToTree).toList();
    }

    static String nameOf(JsonNode object) {
        return object.at("/metadata/name").asText();
    }

    /// Whether an object or the template of a pod has all labels of a selector.
    static boolean selects(JsonNode selector, JsonNode object) {
        JsonNode labels = object.at("/metadata/labels");
        return !selector.isEmpty()
                && selector.propertyStream().allMatch(label -> label.getValue().equals(labels.get(label.getKey())));
    }

    List<JsonNode> all(String kind) {
        return documents(yaml).stream().filter(object -> object.path("kind").asText().equals(kind)).toList();
    }

    JsonNode get(String kind, String name) {
        return all(kind).stream()
                .filter(object -> nameOf(object).equals(name))
                .findFirst()
                .orElseThrow(() -> new AssertionError("the chart makes no " + kind + " " + name));
    }

    /// The configuration file of a role.
    JsonNode configOf(String role) {
        return documents(get("ConfigMap", "openwit").path("data").path(role + ".yaml").asText()).getFirst();
    }
}
