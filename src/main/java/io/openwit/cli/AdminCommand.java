package io.openwit.cli;

import io.openwit.admin.client.AdminClient;
import io.openwit.process.CommandException;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/// A command that calls the admin address of a node.
@Command(mixinStandardHelpOptions = true)
abstract class AdminCommand implements Callable<Integer> {
    @Spec
    CommandSpec spec;

    @Option(
            names = "--url",
            paramLabel = "ADMIN_URL",
            defaultValue = AdminClient.DEFAULT_URL,
            description = "The admin address of the node. Default: ${DEFAULT-VALUE}")
    private String url;

    @Option(names = "--token", paramLabel = "T",
            description = "With authentication: the token of a tenant, or that of admin.token_file. Only the latter"
                    + " sees all tenants and may drain a node.")
    private @Nullable String token;

    @Mixin
    private TlsOptions tls = new TlsOptions();

    /// @return the exit code
    abstract int run(AdminClient admin) throws CommandException, InterruptedException;

    @Override
    public final Integer call() throws CommandException, InterruptedException {
        try (AdminClient admin = new AdminClient(url, Optional.ofNullable(token), tls.read())) {
            return run(admin);
        }
    }
}
