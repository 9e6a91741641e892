package io.openwit.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.openwit.cli.bench.BenchIngestNode;
import io.openwit.process.CommandException;
import io.openwit.process.ExitCode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

final class CommandFailureTest {
    private HttpServer stranger;
    private String address;
    private String failure = "";
    private volatile int status = 200;

    @BeforeEach
    void startAServerThatIsNoNode() throws IOException {
        stranger = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0, "/", exchange -> {
            try (exchange) {
                exchange.sendResponseHeaders(status, 0);
                exchange.getResponseBody().write("{\"status\": \"ok\"}".getBytes(UTF_8));
            }
        });
        stranger.start();
        address = "127.0.0.1:" + stranger.getAddress().getPort();
    }

    @AfterEach
    void stop() {
        stranger.stop(0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"deadletter redrive", "deadletter ls", "deadletter set-aside b", "drain", "lake repair"})
    void theJsonOfAnotherServerIsNoSuccess(String command) {
        int code = run((command + " --url " + address).split(" "));

        assertThat(code).isEqualTo(ExitCode.FAILED);
        assertThat(failure).isEqualTo("http://" + address + " is not the admin address of a node");
    }

    @Test
    void aMissingTokenNamesTheOptionAndThePage() {
        status = 401;

        run("cluster", "--url", address);

        assertThat(failure).contains("--token").endsWith("; see docs/security.md#tokens");
    }

    @Test
    void aMissingNodeNamesThePageAndNoJavaClass() {
        stranger.stop(0);

        run("cluster", "--url", address);

        assertThat(failure).doesNotContain("Exception").endsWith("; see docs/troubleshooting.md");
    }

    @Test
    void aReplayDoesNotBlameTheWalForAMissingTokenFile(@TempDir Path data) throws IOException {
        new BenchIngestNode(data, BenchIngestNode.Behind.STANDING, 1L << 30, false).abandon();
        Path token = data.resolve("missing.token");

        int code = run("wal", "replay", data.toString(), "--endpoint=grpc://" + address, "--token-file=" + token);

        assertThat(code).isEqualTo(ExitCode.FAILED);
        assertThat(failure).isEqualTo("--token-file cannot be used: " + token + ": no such file or directory");
    }

    /// Leaves the log and the temporary directory of this process as they are.
    private int run(String... arguments) {
        return Main.commandLine()
                .setExecutionStrategy(new CommandLine.RunLast())
                .setExecutionExceptionHandler((e, _, _) -> {
                    failure = String.valueOf(e.getMessage());
                    return ((CommandException) e).exitCode();
                })
                .execute(arguments);
    }
}
