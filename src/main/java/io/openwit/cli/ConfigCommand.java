package io.openwit.cli;

import io.openwit.base.keys.Config;
import io.openwit.base.keys.ConfigException;
import io.openwit.base.process.ExitCode;
import io.openwit.config.Overrides;
import io.openwit.config.rules.ConfigRules;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/// `config check` and `config show`.
@Command(
        name = "config",
        description = "Checks a configuration, or shows all effective values.",
        subcommands = {ConfigCommand.Check.class, ConfigCommand.Show.class})
final class ConfigCommand extends CommandGroup {

    /// `config check FILE`.
    @Command(
            name = "check",
            description = "Prints every mistake with its line and the nearest known key. Exit code 2 if there is one.",
            mixinStandardHelpOptions = true)
    static final class Check implements Callable<Integer> {
        @Spec
        private CommandSpec spec;

        @Parameters(paramLabel = "FILE", description = "A configuration in YAML.")
        private Path file;

        @Override
        public Integer call() {
            var out = spec.commandLine().getOut();
            var err = spec.commandLine().getErr();
            try {
                Config config = ConfigRules.read(Optional.of(file), Overrides.ofProcess(List.of()), System::getenv);
                ConfigRules.warnings(config, Instant.now()).forEach(err::println);
                long written = config.settings().stream()
                        .filter(setting -> !setting.origin().equals(Config.DEFAULT))
                        .count();
                out.println(file + ": no mistakes, " + written + " keys");
                return ExitCode.DONE;
            } catch (ConfigException e) {
                e.mistakes().forEach(err::println);
                return ExitCode.USAGE;
            }
        }
    }

    /// `config show [--config FILE]`.
    @Command(
            name = "show",
            description = "Prints all effective values, and where each was set. Secrets are masked.",
            mixinStandardHelpOptions = true)
    static final class Show implements Callable<Integer> {
        private static final int ORIGIN_COLUMN = 72;

        @Spec
        private CommandSpec spec;

        @Option(names = "--config", paramLabel = "FILE", description = "A configuration in YAML.")
        private @Nullable Path file;

        @Override
        public Integer call() throws ConfigException {
            Config config = ConfigRules.read(Optional.ofNullable(file), Overrides.ofProcess(List.of()), System::getenv);
            for (Config.Setting<?> setting : config.settings()) {
                String value = setting.shown();
                String line = setting.name() + ": " + (value.isEmpty() ? "\"\"" : value);
                String gap = " ".repeat(Math.max(2, ORIGIN_COLUMN - line.length()));
                spec.commandLine().getOut().println(line + gap + "# " + setting.origin());
            }
            return ExitCode.DONE;
        }
    }
}
