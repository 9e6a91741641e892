package io.openwit.cli.files;

import io.openwit.cli.client.ClientExportRequest;
import io.openwit.cli.client.ClientSendResult;
import io.openwit.cli.client.OtlpClientSender;
import io.openwit.loglines.ImportTimeWarning;
import io.openwit.model.Clocks;
import io.openwit.model.TenantId;
import io.openwit.otlp.answer.FirstRejectedRows;
import io.openwit.process.CommandException;
import io.openwit.stepper.Backoff;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/// Sends the requests of an import one after the other, each until it is acknowledged, and counts their rows. One
/// thread uses it; any thread may ask for the [#summary].
public final class ImportUploader implements ImportFileReader.Target {
    /// A cluster recognises a retry at another ingest node for this long.
    private static final Duration RETRY_TIME = Duration.ofMinutes(5);

    /// Applies until the first answer, because the address is probably wrong.
    private static final Duration FIRST_RETRY_TIME = Duration.ofSeconds(3);

    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(60);

    private static final String CHECK_URL = "; --url needs the HTTP port, usually 4318, and https if that has TLS";

    /// The most rejections that are printed for one file. Warnings and unknown zones each have the same limit.
    private static final int MAX_MESSAGES = 10;

    private final OtlpClientSender sender;
    private final String url;
    private final Optional<TenantId> tenant;
    private final boolean hasZone;
    private final Clocks clocks;
    private final Consumer<String> messages;
    private final AtomicLong accepted = new AtomicLong();
    private final AtomicLong duplicate = new AtomicLong();
    private final AtomicLong rejected = new AtomicLong();
    private final Set<String> warnings = new HashSet<>();
    private final Set<ImportTimeWarning> doubts = new HashSet<>();
    private volatile boolean isCounted = true;
    private boolean hasAnswered;
    private String file = "";
    private boolean hasReadTime;
    private long rejections;

    /// @param hasZone whether the operator has named a zone
    public ImportUploader(OtlpClientSender sender, String url, Optional<TenantId> tenant, boolean hasZone,
            Clocks clocks, Consumer<String> messages) {
        this.sender = sender;
        this.url = url;
        this.tenant = tenant;
        this.hasZone = hasZone;
        this.clocks = clocks;
        this.messages = messages;
    }

    /// Names the file for the next messages.
    public void begin(String label) {
        file = label;
        hasReadTime = false;
        rejections = 0;
        warnings.clear();
        doubts.clear();
    }

    @Override
    public void send(ClientExportRequest request, NavigableMap<Integer, Long> lines) throws CommandException {
        long line = lines.firstEntry().getValue();
        long start = clocks.monotonicNanos();
        for (int failures = 0;; failures++) {
            switch (attempt(request, line)) {
                case ClientSendResult.Acknowledged answer -> {
                    count(answer, lines, request.isLines() ? "" : "in the OTLP request that begins here: ");
                    return;
                }
                case ClientSendResult.Rejected(String why, boolean isTooLarge) -> {
                    // Only a single row makes a request this large.
                    if (!isTooLarge || request.body().remaining() <= 2 * ImportRequestPacker.BYTES) {
                        throw stopped(line, why);
                    }
                    reject(line, "a row is larger than the server allows for a request");
                    return;
                }
                case ClientSendResult.Again again -> {
                    hasAnswered |= again.throttled();
                    long pause = Math.max(again.delayNanos(), Backoff.USUAL.pauseNanos(failures));
                    Duration limit = hasAnswered ? RETRY_TIME : FIRST_RETRY_TIME;
                    if (clocks.monotonicNanos() - start + pause > limit.toNanos()) {
                        throw stopped(line, again.why() + (hasAnswered ? "" : CHECK_URL));
                    }
                    warn(line, "trying again: " + again.why());
                    clocks.pause(pause);
                }
            }
        }
    }

    private ClientSendResult attempt(ClientExportRequest request, long line) throws CommandException {
        try {
            ClientExportRequest own =
                    new ClientExportRequest(request.signal(), tenant, request.body(), false, request.isLines(),
                            request.key());
            return sender.send(own, REQUEST_TIMEOUT.toNanos());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw stopped(line, "interrupted");
        }
    }

    private CommandException stopped(long line, String why) {
        return CommandException.failed(file + ':' + line + ": cannot send to " + url + ": " + why);
    }

    /// @param where precedes the reason of each row that the node names
    private void count(ClientSendResult.Acknowledged answer, NavigableMap<Integer, Long> lines, String where) {
        hasAnswered = true;
        answer.taken().ifPresentOrElse(rows -> {
            accepted.addAndGet(rows.accepted());
            duplicate.addAndGet(rows.duplicate());
        }, () -> isCounted = false);
        List<FirstRejectedRows.Row> named = answer.first().rows();
        named.forEach(row -> reject(lines.floorEntry(row.position()).getValue(), where + row.reason()));
        long first = lines.firstEntry().getValue();
        String why = named.isEmpty() ? answer.why() : answer.first().corrections();
        String notice = "at or after this line: " + why;
        if (!why.isEmpty() && (answer.rejected() == 0 || !named.isEmpty())) {
            warn(first, notice);
        }
        if (answer.rejected() > named.size()) {
            // The node names only the first rows of a request, and another server names none.
            rejections = named.isEmpty() ? rejections : Math.max(rejections, MAX_MESSAGES);
            rejected.addAndGet(answer.rejected() - named.size() - 1);
            reject(first, notice);
        }
    }

    @Override
    public void reject(long line, String why) {
        rejected.incrementAndGet();
        if (++rejections <= MAX_MESSAGES) {
            messages.accept(file + ':' + line + ": rejected: " + why);
        } else if (rejections == MAX_MESSAGES + 1) {
            messages.accept(file + ": further rejected rows are only counted");
        }
    }

    @Override
    public void warn(long line, String what) {
        if (warnings.size() < MAX_MESSAGES && warnings.add(what)) {
            messages.accept(file + ':' + line + ": " + what);
        }
    }

    @Override
    public void doubt(long line, ImportTimeWarning timeWarning) throws CommandException {
        // A logger names its zone in each line. After other times, such a word more likely begins a message.
        if (timeWarning.hasAmbiguousZone() && !hasZone && !hasReadTime) {
            throw CommandException.failed(file + ':' + line + ": the zone " + timeWarning.zone()
                    + " is ambiguous; name the region of this file with --zone, or pass --zone UTC");
        }
        hasReadTime |= !timeWarning.equals(ImportTimeWarning.NO_TIME);
        boolean hasRoom = doubts.size() < MAX_MESSAGES || timeWarning.kind() != ImportTimeWarning.Kind.UNKNOWN_ZONE;
        if (timeWarning.kind() != ImportTimeWarning.Kind.NONE && hasRoom && doubts.add(timeWarning)) {
            messages.accept(file + ':' + line + ": " + timeWarning.warning());
        }
    }

    public boolean hasRejected() {
        return rejected.get() > 0;
    }

    public String summary() {
        return isCounted
                ? String.format(Locale.ROOT, "rows: %,d accepted, %,d duplicate, %,d rejected",
                        accepted.get(), duplicate.get(), rejected.get())
                : String.format(Locale.ROOT, "rows: %,d rejected; the server does not count accepted and duplicate"
                        + " rows, and may store a repeated import again", rejected.get());
    }
}
