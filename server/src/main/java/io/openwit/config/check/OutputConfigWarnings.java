package io.openwit.config.check;

import static io.openwit.handoff.HandoffSettings.HANDOFF_ENABLED;
import static io.openwit.output.OutputEntryKeys.EXCLUDE;
import static io.openwit.output.OutputEntryKeys.KEEP_SPANS;
import static io.openwit.output.OutputEntryKeys.KEEP_WAIT;
import static io.openwit.output.OutputEntryKeys.MAX_LAG;
import static io.openwit.output.OutputEntryKeys.ON_LAG;
import static io.openwit.output.OutputEntryKeys.OTLP_ENDPOINT;
import static io.openwit.output.OutputEntryKeys.SAMPLE_BY;
import static io.openwit.output.OutputEntryKeys.SIGNALS;
import static io.openwit.output.OutputEntryKeys.TENANTS;

import io.openwit.archive.ArchiveConfig.OnLag;
import io.openwit.archive.ArchiveSettings;
import io.openwit.columnar.bytes.Slice;
import io.openwit.gateway.rules.RowRulesReader;
import io.openwit.keys.Config;
import io.openwit.keys.ConfigKey;
import io.openwit.model.Signal;
import io.openwit.output.OtlpOutputEndpoint;
import io.openwit.output.OutputConfigEntry;
import io.openwit.output.otlp.OtlpBackendConfig.Protocol;
import io.openwit.rules.AttributeNormalisation;
import io.openwit.rules.RedactionRules;
import io.openwit.rules.Redactor;
import io.openwit.rules.Sha256TextHasher;
import io.openwit.rules.condition.Operand;
import io.openwit.rules.redact.FieldNameRedactionHint;
import io.openwit.tls.TlsFiles;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// Finds settings of outputs that are valid, but probably not what the operator means.
final class OutputConfigWarnings {
    /// Source: OpenTelemetry semantic conventions, "Resource".
    private static final Pattern RESOURCE_KEY =
            Pattern.compile("(service|deployment|host|k8s|container|cloud|os|telemetry)\\..+");

    private OutputConfigWarnings() {}

    /// One line each.
    ///
    /// @param now decides which certificates expire soon
    static List<String> of(Config config, Instant now) {
        List<String> warnings = new ArrayList<>();
        for (OutputConfigEntry entry : OutputConfigFactory.entries(config)) {
            entry.get(OTLP_ENDPOINT).flatMap(address -> portOfOtherProtocol(entry, address)).ifPresent(warnings::add);
            if (entry.get(ON_LAG) != OnLag.GAP && entry.get(MAX_LAG).isPresent()) {
                warnings.add(entry.where(MAX_LAG) + "max_lag_bytes has no effect without on_lag: gap");
            }
            if (entry.get(SAMPLE_BY) != SAMPLE_BY.defaultValue() && !entry.hasSample()) {
                warnings.add(entry.where(SAMPLE_BY) + "select.sample_by has no effect without select.sample");
            }
            if (entry.get(ON_LAG) == OnLag.GAP && !config.get(ArchiveSettings.ARCHIVE_ENABLED)) {
                warnings.add(entry.where(ON_LAG)
                        + "on_lag is gap, and archive.enabled is false: skipped rows are lost for this output");
            }
            ConfigKey<?> certificate = entry.kind().access().tls().certificate();
            TlsFiles files = OutputConfigFactory.tlsFiles(entry);
            Stream.concat(files.ending(now).stream(), files.unfitForClients().stream())
                    .forEach(words -> warnings.add(entry.about(certificate) + ": " + words));
            warnings.addAll(exclusions(config, entry));
            spansLongerThanWait(entry).ifPresent(warnings::add);
        }
        rowsWithoutOutput(config).ifPresent(warnings::add);
        return warnings;
    }

    /// A span arrives when it ends, and the output has left out the children that arrived more than `wait` before.
    private static Optional<String> spansLongerThanWait(OutputConfigEntry entry) {
        Duration wait = entry.get(KEEP_WAIT);
        return entry.get(KEEP_SPANS)
                .filter(condition -> condition.asksForAtLeast(Operand.Column.DURATION, (double) wait.toMillis()))
                .map(_ -> entry.where(KEEP_SPANS) + "select.keep_traces.spans keeps spans that last longer than"
                        + " select.keep_traces.wait of " + wait.toSeconds() + " s, so their traces will lack their"
                        + " first spans: raise wait above the longest duration");
    }

    /// Warns of the keys of `select.exclude` that the output probably never sees: those of the resource, and those that
    /// normalisation changes.
    private static List<String> exclusions(Config config, OutputConfigEntry entry) {
        List<String> warnings = new ArrayList<>();
        for (String key : entry.all(EXCLUDE).keySet()) {
            if (RESOURCE_KEY.matcher(key).matches()) {
                warnings.add(entry.where(EXCLUDE, key) + "select.exclude sees only a row's own attributes, and " + key
                        + " usually belongs to the resource"
                        + (key.equals("service.name") ? ": list the wanted services in select.services" : ""));
            }
            changeOf(key, RowRulesReader.normalisation(config)).ifPresent(change -> warnings.add(
                    entry.where(EXCLUDE, key) + "select.exclude sees rows after normalisation, which " + change));
            if (isRedacted(key, String.valueOf(entry.all(EXCLUDE).get(key)), config)) {
                warnings.add(entry.where(EXCLUDE, key) + "select.exclude sees rows after normalisation, which redacts"
                        + " a listed value of " + key + ": add the key to normalisation.redact.except");
            }
        }
        return warnings;
    }

    private static boolean isRedacted(String key, String values, Config config) {
        Redactor redactor = new Redactor(new Sha256TextHasher());
        RedactionRules rules = RowRulesReader.redaction(config);
        redactor.rules(rules);
        byte[] text = values.getBytes(StandardCharsets.UTF_8);
        return RowRulesReader.matching(key, rules.except(), false).isEmpty()
                && redactor.finds(text, Slice.of(0, text.length), FieldNameRedactionHint.of(key));
    }

    private static Optional<String> changeOf(String key, AttributeNormalisation rules) {
        if (RowRulesReader.matching(key, rules.drop(), rules.nested()).isPresent()) {
            return Optional.of("drops " + key + ": remove it from one of the two");
        }
        if (!rules.storedName(key).equals(key)) {
            return Optional.of("renames " + key + ": write " + rules.storedName(key));
        }
        return RowRulesReader.matching(key, rules.hash(), rules.nested())
                .map(_ -> "hashes " + key + ": only hashes of values match");
    }

    private static Optional<String> portOfOtherProtocol(OutputConfigEntry entry, OtlpOutputEndpoint address) {
        boolean isGrpc = OutputConfigFactory.protocol(entry, address) == Protocol.GRPC;
        if (address.port() != (isGrpc ? OtlpOutputEndpoint.USUAL_HTTP_PORT : OtlpOutputEndpoint.USUAL_GRPC_PORT)) {
            return Optional.empty();
        }
        return Optional.of(entry.where(OTLP_ENDPOINT) + "otlp.endpoint has the port " + address.port()
                + ", which usually takes " + (isGrpc ? "HTTP" : "gRPC") + ", but the protocol is "
                + (isGrpc ? "grpc" : "http"));
    }

    /// Without the handoff, a node still acknowledges the signals and tenants that no output takes.
    private static Optional<String> rowsWithoutOutput(Config config) {
        List<OutputConfigEntry> entries = OutputConfigFactory.entries(config);
        if (config.get(HANDOFF_ENABLED) || entries.isEmpty()) {
            return Optional.empty();
        }
        List<String> missed = new ArrayList<>();
        for (Signal signal : Signal.values()) {
            List<OutputConfigEntry> takers =
                    entries.stream().filter(entry -> entry.get(SIGNALS).contains(signal)).toList();
            if (takers.stream().noneMatch(entry -> entry.get(TENANTS).isEmpty())) {
                missed.add(signal.label() + (takers.isEmpty() ? "" : " of other tenants"));
            }
        }
        return missed.isEmpty()
                ? Optional.empty()
                : Optional.of(config.where(HANDOFF_ENABLED) + "handoff.enabled is false, and no output takes "
                        + String.join(" or ", missed) + ": the node accepts these rows, and "
                        + (config.get(ArchiveSettings.ARCHIVE_ENABLED) ? "only the archive keeps them"
                                : "discards them"));
    }
}
