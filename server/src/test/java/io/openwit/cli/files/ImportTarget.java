package io.openwit.cli.files;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.logs.v1.LogRecord;
import io.opentelemetry.proto.logs.v1.LogsData;
import io.openwit.cli.client.ClientExportRequest;
import io.openwit.encoding.ByteSink;
import io.openwit.encoding.MalformedRequestException;
import io.openwit.loglines.ImportTimeWarning;
import io.openwit.loglines.NdjsonTranscoder;
import io.openwit.model.Signal;
import io.openwit.otlp.answer.RequestRowOutcomes;
import io.openwit.process.CommandException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;

/// Keeps what a file yields. Also the fuzzing target: treats any bytes as a file to import.
public final class ImportTarget implements ImportFileReader.Target {
    static final ImportFileReader.Options USUAL =
            new ImportFileReader.Options(Optional.empty(), Optional.empty(), ZoneOffset.UTC, false);
    static final ImportFileReader.Options SHOP =
            new ImportFileReader.Options(Optional.empty(), Optional.of("shöp"), ZoneOffset.ofHours(1), false);

    final List<ClientExportRequest> requests = new ArrayList<>();
    final List<String> faults = new ArrayList<>();
    final List<String> doubts = new ArrayList<>();

    /// @param step most bytes of a read
    static ImportTarget of(byte[] file, String name, ImportFileReader.Options options, int step)
            throws CommandException {
        return of(file, name, options, step,
                new ImportJournal(Optional.empty(), "", false, () -> Instant.EPOCH, _ -> {}));
    }

    static ImportTarget of(byte[] file, String name, ImportFileReader.Options options, int step, ImportJournal journal)
            throws CommandException {
        ImportTarget target = new ImportTarget();
        InputStream in = new ByteArrayInputStream(file) {
            @Override
            public synchronized int read(byte[] out, int offset, int length) {
                return super.read(out, offset, Math.min(length, step));
            }
        };
        try {
            ImportFileReader.run(in, name, Instant.parse("2026-02-10T00:00:00Z"), options, target, journal);
        } catch (IOException e) {
            target.faults.add(e.getMessage());
        }
        return target;
    }

    /// @throws AssertionError the requests depend on how the bytes arrive
    public static void fuzzerTestOneInput(byte[] input) throws CommandException {
        ImportTarget whole = of(input, "a", SHOP, Integer.MAX_VALUE);

        assertThat(of(input, "a", SHOP, 3).requests).isEqualTo(whole.requests);
    }

    @Override
    public void send(ClientExportRequest request, NavigableMap<Integer, Long> lines) {
        requests.add(request);
    }

    @Override
    public void reject(long line, String why) {
        faults.add(line + ": " + why);
    }

    @Override
    public void warn(long line, String what) {
        faults.add(what);
    }

    @Override
    public void doubt(long line, ImportTimeWarning doubt) {
        if (!doubt.equals(ImportTimeWarning.NONE)) {
            doubts.add(line + ": " + doubt.warning());
        }
    }

    List<String> keys() {
        return requests.stream().map(request -> request.key().orElseThrow()).toList();
    }

    /// All requests of a signal as one, as the node reads them.
    byte[] protobuf(Signal signal) throws MalformedRequestException {
        ByteSink out = new ByteSink(ByteSink.MAX_BYTES);
        for (ClientExportRequest request : requests.stream().filter(each -> each.signal() == signal).toList()) {
            byte[] body = request.body().array();
            if (request.isLines()) {
                new NdjsonTranscoder().toProtobuf(body, 0, body.length, out, new RequestRowOutcomes());
            } else {
                out.put(body, 0, body.length);
            }
        }
        return Arrays.copyOf(out.array(), out.length());
    }

    List<LogRecord> logs() throws Exception {
        return LogsData.parseFrom(protobuf(Signal.LOGS)).getResourceLogsList().stream()
                .flatMap(resource -> resource.getScopeLogsList().stream())
                .flatMap(scope -> scope.getLogRecordsList().stream())
                .toList();
    }

    List<String> bodies() throws Exception {
        return logs().stream().map(row -> row.getBody().getStringValue()).toList();
    }
}
