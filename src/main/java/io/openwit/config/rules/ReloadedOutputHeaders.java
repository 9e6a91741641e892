package io.openwit.config.rules;

import static io.openwit.follower.output.OutputEntryKeys.OTLP_HEADERS_FILE;

import io.openwit.base.keys.Config;
import io.openwit.base.model.Clocks;
import io.openwit.base.reload.InvalidConfigFileException;
import io.openwit.base.reload.WatchedConfigFiles;
import io.openwit.base.telemetry.Alarm;
import io.openwit.base.telemetry.Telemetry;
import io.openwit.follower.handoff.otlp.OtlpBackendConfig;
import io.openwit.follower.output.OutputConfigEntry;
import io.openwit.follower.output.OutputHeadersReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// The settings of an OTLP output with the headers that its `otlp.headers_file` has at present.
public final class ReloadedOutputHeaders {
    private ReloadedOutputHeaders() {}

    /// Reads the file. A loop has to step the result, which reads the file again when it changes.
    ///
    /// @param started the settings with which the output of this name was started
    /// @return empty if the output has no such file
    public static Optional<WatchedConfigFiles<OtlpBackendConfig>> open(
            Config config, String output, OtlpBackendConfig started, Clocks clocks, Telemetry telemetry)
            throws InvalidConfigFileException {
        OutputConfigEntry entry =
                OutputConfigFactory.entries(config).stream().filter(each -> each.name().equals(output)).findFirst()
                        .orElseThrow();
        // A pipe gives its content only once.
        Optional<Path> file = entry.get(OTLP_HEADERS_FILE).filter(Files::isRegularFile);
        if (file.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(WatchedConfigFiles.open(
                Alarm.OUTPUT_HEADERS_FILE, List.of(file.get()),
                (contents, _) -> load(config, entry, started, file.get(), contents.getFirst()), clocks, telemetry));
    }

    private static OtlpBackendConfig load(Config config, OutputConfigEntry entry, OtlpBackendConfig started, Path file,
            byte[] content)
            throws InvalidConfigFileException {
        Map<String, String> ofFile = OutputHeadersReader.ofFile(file, content);
        List<String> mistakes = OutputConfigCheck.headerMistakes(config, entry, ofFile.keySet());
        if (!mistakes.isEmpty()) {
            throw new InvalidConfigFileException(mistakes);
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
