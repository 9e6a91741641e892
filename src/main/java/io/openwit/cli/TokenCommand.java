package io.openwit.cli;

import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.base.process.CommandException;
import io.openwit.base.process.ExitCode;
import io.openwit.gateway.access.Token;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// `token create`.
@Command(name = "token", description = "Makes tokens for clients and nodes.", subcommands = TokenCommand.Create.class)
final class TokenCommand extends CommandGroup {

    /// `token create --tenant T [--signals logs,traces]`.
    @Command(
            name = "create",
            description = {
                "Prints a new token, and below it the line for the tokens file.",
                "The file holds only the token's hash, so keep the token."
            })
    static final class Create extends Subcommand {
        private static final int TOKEN_BYTES = 32;
        private static final int NAME_BYTES = 4;

        @Option(names = "--tenant", required = true, paramLabel = "T",
                description = "The tenant whose rows the token can write and read.")
        private String tenant;

        @Option(
                names = "--signals",
                split = ",",
                paramLabel = "SIGNAL",
                description = "The signals that the token can send: logs, traces, metrics. Default: all.")
        private List<String> signals = List.of();

        @Override
        public Integer call() throws CommandException {
            TenantId owner = checked(() -> new TenantId(tenant));
            Set<Signal> allowed = EnumSet.noneOf(Signal.class);
            allowed.addAll(checked(() -> signals.stream().map(signal -> Signal.ofLabel(signal.strip())).toList()));
            if (allowed.isEmpty()) {
                allowed.addAll(EnumSet.allOf(Signal.class));
            }
            SecureRandom random = new SecureRandom();
            byte[] secret = new byte[TOKEN_BYTES];
            random.nextBytes(secret);
            byte[] name = new byte[NAME_BYTES];
            random.nextBytes(name);
            String token = "owt_" + Base64.getUrlEncoder().withoutPadding().encodeToString(secret);
            say(token);
            say(line(owner + "-" + HexFormat.of().formatHex(name), token, owner, allowed));
            return ExitCode.DONE;
        }

        private static String line(String id, String token, TenantId tenant, Set<Signal> signals) {
            return "  - {id: " + id + ", sha256: " + Token.sha256Of(token) + ", tenant: " + tenant + ", signals: ["
                    + signals.stream().map(Signal::label).collect(Collectors.joining(", ")) + "]}";
        }
    }
}
