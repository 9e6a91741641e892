package io.openwit.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.config.ConfigOverrides;
import io.openwit.config.check.CrossKeyChecks;
import io.openwit.config.check.DryRunOutputReport;
import io.openwit.config.check.GatewayConfigFactory;
import io.openwit.gateway.DryRun;
import io.openwit.gateway.DryRunJson;
import io.openwit.gateway.RequestEncoding;
import io.openwit.gateway.access.Caller;
import io.openwit.gateway.limits.DryRunTooLargeException;
import io.openwit.gateway.rules.RowRulesReader;
import io.openwit.gateway.rules.SeenAttributeTypes;
import io.openwit.keys.Config;
import io.openwit.keys.ConfigException;
import io.openwit.model.CountText;
import io.openwit.model.FailureText;
import io.openwit.model.FingerprintKey;
import io.openwit.model.Outcome;
import io.openwit.model.Outcome.Accepted;
import io.openwit.model.Outcome.Rejected;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.otlp.json.TextFormatDetector;
import io.openwit.output.OutputSettings;
import io.openwit.process.CommandException;
import io.openwit.process.ExitCode;
import io.openwit.process.SystemClocks;
import io.openwit.source.CorruptBodyException;
import io.openwit.source.RequestBodyCompression;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `normalize --config FILE otlp.json`.
@Command(
        name = "normalize",
        description = {
            "Shows how the gateway would normalise a request. Nothing is written.",
            "Reads OTLP in JSON, or log lines in JSON or plain text, from a file or a pipe. Prints the rows that would be"
                    + " stored as OTLP JSON, and on standard error what the rules did, what was corrected or rejected,"
                    + " and which outputs the rows would reach."
        })
final class NormalizeCommand extends Subcommand {
    /// The member with which an OTLP request begins.
    private static final Pattern FIRST_MEMBER =
            Pattern.compile("\\A\\s*\\{\\s*\"resource_?(logs|spans|metrics)\"", Pattern.CASE_INSENSITIVE);

    /// The bytes in which [#FIRST_MEMBER] is looked for.
    private static final int START_BYTES = 1024;

    /// Log lines are JSON if they are empty or begin with a brace, or if any line begins with an object.
    private static final Pattern JSON_LINES = Pattern.compile(
            "\\A[\\sGAP]*+(?:\\{|\\z)|(?md)^[ \\t\\rGAP]*+\\{\\s*+[\"}]".replace("GAP", "\\[\\],\\x00\\uFEFF"));

    @Parameters(paramLabel = "INPUT", arity = "0..1", description = "The file to read. Default: -, standard input.")
    private Path input = Path.of("-");

    @Option(names = "--config", paramLabel = "FILE", description = "The configuration with the rules.")
    private @Nullable Path file;

    @Option(names = "--set", paramLabel = "KEY=VALUE",
            description = "Overrides a key of the configuration. Repeatable.")
    private List<String> sets = List.of();

    @Option(names = "--tenant", paramLabel = "T", description = "The tenant that sends the request. Default: default.")
    private String tenant = TenantId.DEFAULT.value();

    @Option(names = "--signal", paramLabel = "S",
            description = "logs, traces or metrics. By default what the request contains.")
    private @Nullable String signal;

    @Option(names = "--text",
            description = "Reads each line as text, as the HTTP port does for text/plain. This is the default unless"
                    + " the input begins with a brace, or a line begins with a JSON object.")
    private boolean isText;

    @Override
    public Integer call() throws CommandException, ConfigException, IOException {
        Config config = CrossKeyChecks.read(Optional.ofNullable(file), ConfigOverrides.ofProcess(sets), System::getenv);
        TenantId owner = checked(() -> new TenantId(tenant));
        Optional<Signal> asked = checked(() -> Optional.ofNullable(signal).map(Signal::ofLabel));
        int maxBytes = Math.toIntExact(GatewayConfigFactory.largestRequest(config));
        byte[] request = input.toString().equals("-") ? read(System.in, maxBytes, 0) : readFile(maxBytes);
        Optional<Signal> found = isText ? Optional.empty() : signalOf(request);
        Signal kind = asked.or(() -> found).orElse(Signal.LOGS);
        RequestEncoding encoding = kind == Signal.LOGS && found.isEmpty() ? ofLines(request) : RequestEncoding.JSON;
        DryRunOutputReport reached = new DryRunOutputReport(config.get(OutputSettings.OUTPUTS), owner);
        DryRun dryRun = new DryRun(
                GatewayConfigFactory.of(config), FingerprintKey.draw(), new SystemClocks(), () -> false,
                RowRulesReader.book(config), new SeenAttributeTypes());
        Caller caller = new Caller(owner, "normalize", Set.of(kind));
        DryRun.Result result = dryRun.run(caller, kind, encoding, request, request.length, reached::add, all -> all);
        return switch (result.outcome()) {
            case Accepted accepted -> {
                out().print(shown(kind, result));
                out().flush();
                explain(result, accepted, reached, err());
                if (encoding == RequestEncoding.NDJSON
                        && result.reasons().stream().anyMatch(reason -> reason.contains("JSON"))) {
                    printError("the lines were read as JSON; --text reads them as text");
                }
                yield ExitCode.DONE;
            }
            case Rejected rejected -> throw CommandException.failed("the request is rejected: " + rejected.detail());
            case Outcome.Throttled throttled -> throw CommandException.failed(throttled.detail());
            case Outcome.Unavailable unavailable -> throw CommandException.failed(unavailable.detail());
        };
    }

    private byte[] readFile(int maxBytes) throws CommandException {
        try (InputStream in = Files.newInputStream(input)) {
            return read(in, maxBytes, 0);
        } catch (IOException e) {
            throw CommandException.usage("the input cannot be read: " + FailureText.of(e), e);
        }
    }

    /// Reads a request, and undoes the compressions that its first bytes show.
    ///
    /// @param layers the number of compressions that have been undone
    private static byte[] read(InputStream in, int maxBytes, int layers) throws CommandException, IOException {
        byte[] request = in.readNBytes(maxBytes + 1);
        if (request.length > maxBytes) {
            throw CommandException.failed("the request has more than " + maxBytes + " bytes, the limit of the gateway");
        }
        RequestBodyCompression compression = RequestBodyCompression.detect(request, request.length);
        if (compression == RequestBodyCompression.IDENTITY || layers == RequestBodyCompression.MAX_LAYERS) {
            return request;
        }
        try (InputStream content = compression.decompress(request, request.length)) {
            return read(content, maxBytes, layers + 1);
        } catch (CorruptBodyException e) {
            throw CommandException.failed("the request is rejected: " + e.reason());
        }
    }

    private RequestEncoding ofLines(byte[] request) {
        return !isText && JSON_LINES.matcher(new String(request, UTF_8)).find() ? RequestEncoding.NDJSON
                : RequestEncoding.TEXT;
    }

    private static String shown(Signal signal, DryRun.Result result) throws CommandException {
        try {
            return DryRunJson.stored(signal, result);
        } catch (DryRunTooLargeException e) {
            throw CommandException.failed(String.valueOf(e.getMessage()));
        }
    }

    /// The signal that an OTLP request in JSON names; empty for log lines.
    private static Optional<Signal> signalOf(byte[] request) {
        int from = TextFormatDetector.behindMark(request, 0, request.length);
        String start = new String(request, from, Math.min(request.length - from, START_BYTES), UTF_8);
        Matcher member = FIRST_MEMBER.matcher(start);
        if (!member.find()) {
            return Optional.empty();
        }
        return Optional.of(
                switch (member.group(1).toLowerCase(Locale.ROOT)) {
                    case "spans" -> Signal.TRACES;
                    case "metrics" -> Signal.METRICS;
                    default -> Signal.LOGS;
                });
    }

    private static void explain(DryRun.Result result, Accepted accepted, DryRunOutputReport reached, PrintWriter err) {
        err.println("stored: " + CountText.count(accepted.rows(), "row"));
        if (accepted.rejected() > 0) {
            err.println("rejected: " + CountText.count(accepted.rejected(), "row") + ": "
                    + String.join("; ", result.reasons()));
        }
        result.corrected().forEach(
                (reason, rows) -> err.println("corrected: " + CountText.count(rows, "row") + ": " + reason.text()));
        if (accepted.rejected() == 0 && !accepted.notice().isEmpty()) {
            err.println(accepted.notice());
        }
        result.rules().notes().forEach(err::println);
        reached.lines().forEach(err::println);
        err.flush();
    }
}
