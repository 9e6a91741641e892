package io.openwit.cli;

import io.openwit.keys.ConfigError;
import io.openwit.keys.ConfigException;
import io.openwit.model.FailureText;
import io.openwit.process.CommandException;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.ParameterException;

/// Words the error of a command for its user, and adds the page of the manual that helps with it.
final class CommandErrorText {
    /// @param subjects a regular expression for the beginning of a key, or of a command with the program's name
    private record Page(String path, String subjects) {}

    /// The first page that matches applies.
    private static final List<Page> PAGES = List.of(
            new Page("docs/kafka.md", "ingestion.kafka"),
            new Page("docs/security.md#tls", "tls|.*\\.(tls|cert_path|key_path|ca_path)"),
            new Page("docs/security.md#tokens", "security|.*\\.tokens_file|openwit token"),
            new Page("docs/cost.md", "openwit cost"),
            new Page("docs/outputs.md", "outputs"),
            new Page("docs/rules.md", "validation|normalisation|openwit normalize"),
            new Page("docs/storage.md#retention", "storage_node.retention"),
            new Page("docs/storage.md#the-lake", "lake|object_store|openwit lake import"),
            new Page("docs/outputs.md#your-own-flight-server", "handoff"),
            new Page("docs/cluster.md", "networking|control_plane|gateway|ingest_node|openwit (un)?drain"),
            new Page("docs/cluster.md#postgres", "metastore"),
            new Page("docs/tuning.md#memory", "memory"),
            new Page("docs/recovery.md", "archive|processing.wal.copy|openwit backup"),
            new Page("docs/recovery.md", "openwit (archive restore|wal replay|lake repair)"),
            new Page("docs/rules.md#dead-letters", "deadletter|openwit deadletter"),
            new Page("docs/recovery.md#erase-a-tenant", "openwit erase"),
            new Page("docs/send.md#a-file", "openwit import"),
            new Page("docs/sql.md", "openwit query"),
            new Page("docs/troubleshooting.md#the-node-does-not-start", "openwit run"),
            new Page("docs/reference/configuration.md", "(?!openwit)"));

    private CommandErrorText() {}

    /// An error in the configuration, with the page of its key.
    static String of(ConfigError error) {
        return withPage(error.text(), pageOf(error.key()));
    }

    /// The first error and the number of the others, with the page of the first.
    static String of(ConfigException e) {
        return withPage(String.valueOf(e.getMessage()), pageOf(e.withKeys().getFirst().key()));
    }

    /// A failure with its own page, or else with the page of the command.
    ///
    /// @param command such as `openwit wal replay`
    static String of(CommandException e, String command) {
        return withPage(e.problem(), e.page().or(() -> pageOf(command)));
    }

    private static Optional<String> pageOf(String keyOrCommand) {
        return PAGES.stream()
                .filter(page -> keyOrCommand.matches("(" + page.subjects() + ").*"))
                .map(Page::path)
                .findFirst();
    }

    /// The sentences of other programs, such as DuckDB, end with a full stop, which the semicolon replaces.
    private static String withPage(String message, Optional<String> page) {
        return page.map(path -> message.strip().replaceFirst("(?<=\\w)\\.$", "") + "; see " + path).orElse(message);
    }

    /// Picocli names Java's types when it cannot convert a value.
    static String ofUsage(ParameterException e) {
        return FailureText.of(e).replaceFirst("is not (an int|a long)$", "is not a whole number, or is too large")
                .replaceFirst("' to (interface java\\.nio\\.file\\.)?Path \\(", "' to a path (");
    }
}
