package io.openwit.cli;

import io.openwit.admin.client.AdminClient;
import io.openwit.process.CommandException;
import io.openwit.process.ExitCode;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `query "SQL"`.
@Command(
        name = "query",
        description = "Runs read-only SQL on a node with storage. Its views are logs, traces and metrics.")
final class QueryCommand extends AdminCommand {
    /// How the rows are printed.
    enum Format {
        TABLE,
        CSV,
        JSON
    }

    @Option(
            names = "--format",
            paramLabel = "table|csv|json",
            defaultValue = "table",
            description = "json is one array of objects. Default: ${DEFAULT-VALUE}")
    private Format format;

    @Parameters(paramLabel = "SQL", description = "One SELECT statement.")
    private String sql;

    @Override
    int run(AdminClient admin) throws CommandException, InterruptedException {
        admin.query(sql, format.name().toLowerCase(Locale.ROOT), System.out)
                .ifPresent(warning -> spec.commandLine().getErr().println("openwit: warning: " + warning));
        return ExitCode.DONE;
    }
}
