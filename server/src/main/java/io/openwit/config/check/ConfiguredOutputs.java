package io.openwit.config.check;

import static io.openwit.output.OutputEntryKeys.OTLP_HEADERS_FILE;

import io.openwit.gateway.rules.RowRulesReader;
import io.openwit.keys.Config;
import io.openwit.model.Clocks;
import io.openwit.output.OutputConfig;
import io.openwit.output.OutputConfigEntry;
import io.openwit.output.OutputHeadersReader;
import io.openwit.output.OutputSource;
import io.openwit.output.otlp.OtlpBackendConfig;
import io.openwit.process.CommandException;
import io.openwit.reload.InvalidConfigFileException;
import io.openwit.reload.WatchedConfigFiles;
import io.openwit.rules.StoredRowRules;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Telemetry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The outputs of a configuration, with the files that they name.
public record ConfiguredOutputs(Config config, Clocks clocks, Telemetry telemetry) implements OutputSource {
    @Override
    public List<OutputConfigEntry> entries() {
        return OutputConfigFactory.entries(config);
    }

    @Override
    public OutputConfig settings(OutputConfigEntry entry) throws InvalidConfigFileException {
        try {
            return OutputConfigFactory.of(entry);
        } catch (IllegalArgumentException e) {
            throw new InvalidConfigFileException(String.valueOf(e.getMessage()));
        }
    }

    @Override
    public StoredRowRules hidingRules() throws IOException {
        return RowRulesReader.hiding(config);
    }

    @Override
    public void checkHeap() throws CommandException {
        long heap = MemoryPlan.heapOfProcess();
        if (!MemoryPlan.holdsOutputs(config, heap)) {
            throw CommandException.usage("they need " + (OutputMemoryEstimate.heapBytes(config) >> 20)
                    + "MiB, too much for the heap of " + (heap >> 20) + "MiB: restart the node to get a larger heap");
        }
    }

    @Override
    public Optional<WatchedConfigFiles<OtlpBackendConfig>> headers(OutputConfigEntry entry, OtlpBackendConfig started)
            throws InvalidConfigFileException {
        // A pipe gives its content only once.
        Optional<Path> file = entry.get(OTLP_HEADERS_FILE).filter(Files::isRegularFile);
        if (file.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(WatchedConfigFiles.open(
                Alarm.OUTPUT_HEADERS_FILE, List.of(file.get()),
                (contents, _) -> load(entry, started, file.get(), contents.getFirst()), clocks, telemetry));
    }

    private OtlpBackendConfig load(OutputConfigEntry entry, OtlpBackendConfig started, Path file, byte[] content)
            throws InvalidConfigFileException {
        Map<String, String> ofFile = OutputHeadersReader.ofFile(file, content);
        List<String> errors = OutputConfigCheck.headerErrors(config, entry, ofFile.keySet());
        if (!errors.isEmpty()) {
            throw new InvalidConfigFileException(errors);
        }
        OtlpBackendConfig changed = started.withHeaders(OutputConfigFactory.headers(entry, ofFile));
        // The start has decided whether the rows of several tenants share a request.
        if (changed.separatesTenants() != started.separatesTenants()) {
            throw new InvalidConfigFileException(
                    file + ": to add or remove " + OtlpBackendConfig.TENANT + " takes a restart of the node");
        }
        return changed;
    }
}
