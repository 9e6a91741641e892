package io.openwit.cli;

import io.openwit.base.model.FailureText;
import io.openwit.base.process.CommandException;
import io.openwit.cli.client.TokenOptions;
import io.openwit.follower.handoff.FlightEndpoint;
import io.openwit.follower.handoff.Handoff;
import io.openwit.follower.handoff.HandoffConfig;
import io.openwit.follower.handoff.HandoffConfig.Acknowledge;
import io.openwit.follower.handoff.HandoffConfig.Compression;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// The options of a command that sends batches to Flight endpoints.
final class FlightOptions {
    @Option(names = "--token-file", paramLabel = "FILE",
            description = "A file with the token for the Flight server. Default: the token in " + TokenOptions.VARIABLE
                    + ".")
    private @Nullable Path tokenFile;

    @Mixin
    private TlsOptions tls = new TlsOptions();

    @Option(
            names = "--server-cert",
            paramLabel = "FILE",
            description = "With TLS, in place of --ca: trusts exactly this certificate, whichever names it has.")
    private @Nullable Path serverCertificate;

    @Option(
            names = "--acknowledge",
            paramLabel = "per_batch|per_stream",
            defaultValue = "per_batch",
            description = "per_stream for servers that send no PutResult. Default: ${DEFAULT-VALUE}")
    private Acknowledge acknowledge;

    @Option(
            names = "--compression",
            paramLabel = "lz4|none",
            defaultValue = "lz4",
            description = "none for servers without Arrow's codecs. Default: ${DEFAULT-VALUE}")
    private Compression compression;

    /// @param endpoints that the command sends to at the same time; they share the memory for batches in flight
    /// @throws CommandException a TLS file has a mistake
    HandoffConfig to(FlightEndpoint endpoint, int endpoints) throws CommandException {
        return new HandoffConfig(
                endpoint,
                tokenFile(),
                acknowledge,
                HandoffConfig.DEFAULT_STREAM_BATCHES,
                HandoffConfig.DEFAULT_MAX_IN_FLIGHT_BYTES / endpoints,
                HandoffConfig.DEFAULT_ANSWER_TIMEOUT,
                Handoff.MAX_WINDOW,
                compression,
                tls.read(Optional.ofNullable(serverCertificate), Optional.empty()),
                Optional.empty(),
                Optional.empty());
    }

    /// The handoff reads its token from a file for each stream, so the token of the environment gets a temporary file.
    /// Only its owner can read that file.
    private Optional<Path> tokenFile() throws CommandException {
        Optional<String> token = tokenFile == null ? TokenOptions.ofEnvironment() : Optional.empty();
        if (token.isPresent()) {
            try {
                Path file = Files.createTempFile("openwit", ".token");
                file.toFile().deleteOnExit();
                tokenFile = Files.writeString(file, token.get());
            } catch (IOException e) {
                throw CommandException.failed("use --token-file; " + TokenOptions.VARIABLE
                        + " needs a temporary file: " + FailureText.of(e), e);
            }
        }
        return Optional.ofNullable(tokenFile);
    }
}
