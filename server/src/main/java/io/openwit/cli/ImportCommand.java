package io.openwit.cli;

import io.openwit.cli.client.OtlpClientSender;
import io.openwit.cli.client.OtlpClientTarget;
import io.openwit.cli.client.OtlpHttpClientSender;
import io.openwit.cli.client.TokenOptions;
import io.openwit.cli.files.ImportFileReader;
import io.openwit.cli.files.ImportInput;
import io.openwit.cli.files.ImportJournal;
import io.openwit.cli.files.ImportUploader;
import io.openwit.cli.terminal.ProgressBar;
import io.openwit.disk.BulkReadInputStream;
import io.openwit.model.Clocks;
import io.openwit.model.FailureText;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.natives.NativeLibraryDirectory;
import io.openwit.process.CommandException;
import io.openwit.process.ExitCode;
import io.openwit.process.SystemClocks;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/// `import`.
@Command(
        name = "import",
        description = {
            "Sends files of any size to a node: OTLP JSON, log lines in JSON, and text.",
            "Exit code 0 if every file was read to its end and no row was rejected."
        })
final class ImportCommand extends Subcommand {
    /// Scheme, host, port and path. The path of a signal is dropped, because people copy it from their exporters.
    private static final Pattern URL = Pattern.compile(
            "(https?://)?([\\w.-]+|\\[[^\\]]+])(:\\d{1,5})?(/[^?#]*?)??(?:/v1/(?:logs|traces|metrics))?/?");

    @Parameters(paramLabel = "FILE", arity = "1..*",
            description = "Plain, or compressed with gzip or zstd; - is standard input.")
    private List<String> files = List.of();

    @Option(names = "--url", paramLabel = "URL", defaultValue = "http://127.0.0.1:4318",
            description = "The OTLP/HTTP port of a node. Default: ${DEFAULT-VALUE}")
    private String url;

    @Mixin
    private TokenOptions token = new TokenOptions();

    @Option(names = "--tenant", paramLabel = "T", description = "Without authentication: the tenant of the rows.")
    private @Nullable String tenant;

    @Option(names = "--signal", paramLabel = "logs|traces|metrics",
            description = "Stops reading a file at a row of another signal. Default: all signals are sent.")
    private @Nullable String signal;

    @Option(names = "--service", paramLabel = "NAME", description = "The service for log lines without one.")
    private @Nullable String service;

    @Option(names = "--zone", paramLabel = "ZONE",
            description = "The time zone for timestamps whose zone is missing or ambiguous (CST), such as Europe/Berlin"
                    + " or +02:00. Default: UTC, but a file whose first time has an ambiguous zone is refused.")
    private @Nullable String zone;

    @Option(names = "--raw", description = "Makes each line of text a row, and reads no time or level from it.")
    private boolean isRaw;

    @Option(names = "--name", paramLabel = "NAME",
            description = "The name by which a repeated import of one FILE is recognised. Default: the host and the"
                    + " real path; a pipe without timestamps gets a new name.")
    private @Nullable String name;

    @Option(names = "--resume",
            description = "Skips the rows that earlier imports of the same file have sent with the same URL, tenant and"
                    + " token.")
    private boolean resumes;

    @Mixin
    private TlsOptions tls = new TlsOptions();

    private final Clocks clocks = new SystemClocks();

    @Override
    public Integer call() throws CommandException, IOException {
        ImportFileReader.Options options = new ImportFileReader.Options(
                checked(() -> Optional.ofNullable(signal).map(Signal::ofLabel)),
                Optional.ofNullable(service), zone(), isRaw);
        Optional<TenantId> owner = checked(() -> Optional.ofNullable(tenant).map(TenantId::new));
        List<ImportInput> inputs = inputs();
        try (OtlpClientSender sender = new OtlpHttpClientSender(target(), clocks, Thread::startVirtualThread);
                ProgressBar bar = openBar("importing", ProgressBar.Unit.BYTES)) {
            bar.expect(() -> inputs.stream().mapToLong(ImportInput::bytes).sum());
            ImportUploader upload = new ImportUploader(sender, url, owner, zone != null, clocks, this::warn);
            ImportJournal journal = journal();
            Thread onSignal = Thread.ofPlatform().unstarted(() -> {
                journal.stop();
                printLine("interrupted; " + upload.summary());
            });
            Runtime.getRuntime().addShutdownHook(onSignal);
            try {
                boolean isWhole = true;
                for (ImportInput input : inputs) {
                    isWhole &= send(input, options, upload, journal, bar);
                }
                return isWhole && !upload.hasRejected() ? ExitCode.DONE : ExitCode.FAILED;
            } finally {
                Runtime.getRuntime().removeShutdownHook(onSignal);
                printLine(upload.summary());
            }
        }
    }

    private ZoneId zone() throws CommandException {
        try {
            return ZoneId.of(Objects.toString(zone, "UTC")).normalized();
        } catch (DateTimeException e) {
            throw CommandException.usage("--zone must be like Europe/Berlin or +02:00: " + zone, e);
        }
    }

    private List<ImportInput> inputs() throws CommandException {
        if (name != null && files.size() > 1) {
            throw CommandException.usage("--name names one file, so import each file with a command of its own");
        }
        List<ImportInput> inputs = new ArrayList<>();
        for (String file : files) {
            try {
                inputs.add(ImportInput.of(file, Instant.EPOCH.plusNanos(clocks.wallNanos())));
            } catch (IOException e) {
                throw CommandException.usage("nothing was sent: " + FailureText.of(e), e);
            }
        }
        return inputs;
    }

    private ImportJournal journal() throws CommandException {
        Optional<Path> directory = NativeLibraryDirectory.userCache().map(cache -> cache.resolve("imports"));
        if (directory.isEmpty()) {
            warn("set XDG_CACHE_HOME to a writable directory, or a repeated import may store rows twice");
        }
        String destination = address() + '\0' + tenant + '\0' + token.read().orElse("");
        ImportJournal journal = new ImportJournal(
                directory, destination, resumes, () -> Instant.EPOCH.plusNanos(clocks.wallNanos()), this::warn);
        if (resumes && !journal.exists()) {
            throw CommandException.usage("--resume: this user has recorded no import to this URL with this tenant and"
                    + " token; give the options of the first import, or leave out --resume to send all rows");
        }
        return journal;
    }

    private String address() throws CommandException {
        Matcher parts = URL.matcher(url);
        if (!parts.matches()) {
            throw CommandException.usage("--url must be http://HOST:PORT or https://HOST:PORT, and may have a path");
        }
        String scheme = Objects.toString(parts.group(1), "http://");
        String port = Objects.toString(parts.group(3), scheme.equals("http://") ? ":80" : ":443");
        return scheme + parts.group(2) + port + Objects.toString(parts.group(4), "");
    }

    private OtlpClientTarget target() throws CommandException {
        String address = address();
        OtlpClientTarget target = checked("--url: ", () -> OtlpClientTarget.of(address, "http"));
        Optional<String> secret = token.read();
        return checked(() -> secret.map(target::withToken).orElse(target)).withTls(tls.read());
    }

    /// @return whether the file was read to its end
    private boolean send(ImportInput input, ImportFileReader.Options options, ImportUploader upload,
            ImportJournal journal, ProgressBar bar) throws CommandException {
        upload.begin(input.label());
        String itsName = Optional.ofNullable(name).or(input::name).orElse("");
        try (InputStream in = input.open()) {
            ImportFileReader.run(counting(in, bar), itsName, input.written(), options, upload, journal);
            return true;
        } catch (IOException e) {
            printError("openwit: " + input.label() + ": " + FailureText.of(e));
            return false;
        }
    }

    private static InputStream counting(InputStream in, ProgressBar bar) {
        return new BulkReadInputStream() {
            @Override
            public int read(byte[] out, int offset, int count) throws IOException {
                int read = in.read(out, offset, count);
                bar.add(Math.max(read, 0));
                return read;
            }
        };
    }
}
