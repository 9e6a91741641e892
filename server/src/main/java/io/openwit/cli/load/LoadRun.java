package io.openwit.cli.load;

import static com.google.common.base.Preconditions.checkState;

import io.openwit.cli.client.ClientExportRequest;
import io.openwit.cli.client.ClientSendResult;
import io.openwit.cli.client.OtlpClientSender;
import io.openwit.model.Clocks;
import io.openwit.model.CountText;
import io.openwit.model.Deadline;
import io.openwit.model.Signal;
import io.openwit.otlp.generate.OtlpGenerator;
import io.openwit.otlp.generate.RowRandom;
import io.openwit.stepper.Backoff;
import io.openwit.telemetry.JvmMetrics;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// One run of load. Sends requests with unique rows, and records for each row whether it was acknowledged.
///
/// A row counts as acknowledged only if its request was answered with OK and no row of it was rejected. After a
/// retryable failure, or without an answer, the same bytes are sent again. The delay is the one that the server asked
/// for, or else a backoff from 50 ms to 2 s with jitter. This goes on until the request is acknowledged or rejected for
/// good, or until `duration` and `grace` are over. Then its rows are reported as unacknowledged. A run continues when a
/// target dies and returns on the same port.
///
/// Design note: a connection has workers. Each worker is a task of the executor with one request in flight. There is
/// one worker if the acknowledgements set the pace, and [#WORKERS_AT_A_RATE] over gRPC if a rate is set. At a rate, a
/// request's latency counts from the moment when it was due, so that a stalled target cannot hide its stall. All
/// workers draw request numbers from one counter. The number decides signal, tenant, rows and content.
///
/// Thread-safe. The tasks block, so the executor should run each on a virtual thread.
public final class LoadRun implements AutoCloseable {
    /// Requests in flight on one gRPC connection if a rate is set. An HTTP/1.1 connection has one.
    public static final int WORKERS_AT_A_RATE = 8;

    private static final Backoff BACKOFF = new Backoff(Duration.ofMillis(50), Duration.ofSeconds(2));

    private final LoadOptions options;
    private final Clocks clocks;
    private final Executor executor;
    private final RandomGenerator random;
    private final long cpuStart;
    private final Map<Signal, LoadResultTracker> tallies = new LinkedHashMap<>();
    private final LatencyHistogram latencies = new LatencyHistogram();
    private final AtomicLong nextRequest = new AtomicLong();
    private final List<OtlpClientSender> senders = new ArrayList<>();
    private final AtomicInteger workersLeft = new AtomicInteger();
    private final CountDownLatch finished = new CountDownLatch(1);
    private final AtomicReference<String> firstRefusal = new AtomicReference<>("");
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private volatile String lastDelay = "";
    private volatile String lastUnanswered = "";

    // The two ends of the run by the monotonic clock, and whether it is held. Guarded by the lock, which signals every
    // change.
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private boolean started;
    private boolean held;
    private volatile long startedNanos;
    private volatile long startedWallNanos;
    private final Deadline lastBegin = new Deadline(0);
    private final Deadline giveUp = new Deadline(0);
    private volatile long finishedNanos;
    private volatile long cpuFinished;

    /// Makes a run that does nothing before [#start].
    ///
    /// @param executor runs each worker and the callbacks of the transports; should use virtual threads, without a
    ///     limit
    /// @param random for the jitter of the delays; the content depends only on the seed in the options
    public LoadRun(LoadOptions options, Clocks clocks, Executor executor, RandomGenerator random) {
        this.options = options;
        this.clocks = clocks;
        this.executor = executor;
        this.random = random;
        for (Signal signal : options.signals) {
            tallies.put(signal, new LoadResultTracker(options.rowsPerRequest));
        }
        cpuStart = (long) JvmMetrics.cpuNanos();
        startedNanos = clocks.monotonicNanos();
        startedWallNanos = clocks.wallNanos();
    }

    /// Opens the connections, begins to send, and returns at once. The report tells whether the target can be reached.
    ///
    /// @throws IllegalStateException the run was started before
    public void start() {
        boolean isGrpc = options.protocol == LoadOptions.Protocol.GRPC;
        change(() -> {
            checkState(!started, "the run was started before: %s", options.runId());
            started = true;
            startedNanos = clocks.monotonicNanos();
            startedWallNanos = clocks.wallNanos();
            lastBegin.set(startedNanos, options.duration.toNanos());
            giveUp.set(startedNanos, options.duration.toNanos() + options.grace.toNanos());
            // One client of HTTP or Kafka serves all workers. That of HTTP opens a connection for each request in
            // flight.
            while (senders.size() < (isGrpc ? options.connections : 1)) {
                senders.add(options.openSender(clocks, executor));
            }
        });
        // A worker needs the lock for each request, so the workers start without it.
        int workers = options.connections * (isGrpc && options.rowsPerSecond > 0 ? WORKERS_AT_A_RATE : 1);
        workersLeft.set(workers);
        for (int worker = 0; worker < workers; worker++) {
            executor.execute(new Worker(senders.get(worker % senders.size()), new SplittableRandom(random.nextLong())));
        }
    }

    /// Starts no further requests. Those that were started are still waited for and sent again, for the `grace` of the
    /// options.
    public void stop() {
        change(() -> endWithin(options.grace));
    }

    /// Starts no further requests until this is called again with false. Those that were started go on. Meant for runs
    /// without a rate: at a rate, the requests that became due meanwhile are sent at once afterwards.
    public void hold(boolean hold) {
        change(() -> held = hold);
    }

    /// Ends the run at once. Requests in flight are cut off and stay unacknowledged. Does not wait.
    @Override
    public void close() {
        change(() -> {
            endWithin(Duration.ZERO);
            senders.forEach(OtlpClientSender::close);
            if (!started) {
                started = true;
                finish();
            }
        });
    }

    private void endWithin(Duration grace) {
        long now = clocks.monotonicNanos();
        lastBegin.makeDue(now);
        giveUp.set(now, Math.min(giveUp.nanosLeft(now), grace.toNanos()));
    }

    /// Changes the state under the lock, and wakes the workers that wait.
    private void change(Runnable change) {
        lock.lock();
        try {
            change.run();
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /// Waits until the last request is answered or abandoned: at most `duration`, `grace` and one request's timeout.
    ///
    /// @return false if the run has not finished within `limit`
    public boolean await(Duration limit) throws InterruptedException {
        return finished.await(limit.toNanos(), TimeUnit.NANOSECONDS);
    }

    /// Waits for the end of the run, which its options limit.
    public LoadGeneratorReport awaitReport() throws InterruptedException {
        finished.await();
        return report();
    }

    public boolean finished() {
        return finished.getCount() == 0;
    }

    public LoadGeneratorProgress progress() {
        throwFailure();
        LoadCounts total =
                tallies.values().stream().map(LoadResultTracker::counts).reduce(LoadCounts.NONE, LoadCounts::plus);
        return new LoadGeneratorProgress(elapsed(), total, lastTrouble());
    }

    /// The report so far. It can be taken at any time, and is final when the run has finished.
    ///
    /// @throws IllegalStateException a bug in this program ended the run
    public LoadGeneratorReport report() {
        throwFailure();
        boolean over = finished();
        Map<Signal, LoadGeneratorReport.SignalReport> signals = new LinkedHashMap<>();
        tallies.forEach((signal, tracker) -> signals.put(signal, tracker.report()));
        return new LoadGeneratorReport(
                options.runId(),
                options.target.uri().toString(),
                options.protocol,
                over,
                Instant.ofEpochSecond(0, startedWallNanos),
                elapsed(),
                Duration.ofNanos((over ? cpuFinished : (long) JvmMetrics.cpuNanos()) - cpuStart),
                latencies.snapshot(),
                signals,
                Objects.requireNonNullElse(firstRefusal.get(), ""),
                lastTrouble());
    }

    /// Keeps both kinds of trouble, so that a server that asks for a later attempt does not hide one that does not
    /// answer.
    private String lastTrouble() {
        return Stream.of(lastUnanswered, lastDelay).filter(why -> !why.isEmpty()).collect(Collectors.joining("; "));
    }

    private Duration elapsed() {
        return Duration.ofNanos((finished() ? finishedNanos : clocks.monotonicNanos()) - startedNanos);
    }

    private void throwFailure() {
        Throwable cause = failure.get();
        if (cause != null) {
            throw new IllegalStateException("the run " + options.runId() + " failed", cause);
        }
    }

    private void laneEnded() {
        if (workersLeft.decrementAndGet() == 0) {
            close();
            finish();
        }
    }

    private void finish() {
        finishedNanos = clocks.monotonicNanos();
        cpuFinished = (long) JvmMetrics.cpuNanos();
        finished.countDown();
    }

    /// Waits until `due` by the monotonic clock.
    ///
    /// @param gettingReady whether a new request is about to start, rather than another attempt for an earlier one
    /// @return false if the run ends before that
    private boolean waitUntil(long due, boolean gettingReady) throws InterruptedException {
        lock.lock();
        try {
            while (true) {
                long now = clocks.monotonicNanos();
                long left = (gettingReady ? lastBegin : giveUp).nanosLeft(now);
                if (left == 0) {
                    return false;
                }
                boolean holds = gettingReady && held;
                if (now - due >= 0 && !holds) {
                    return true;
                }
                changed.awaitNanos(holds ? left : Math.min(due - now, left));
            }
        } finally {
            lock.unlock();
        }
    }

    /// Takes one request after the other, and sends each until it has a result.
    private final class Worker implements Runnable {
        private final OtlpClientSender sender;
        private final SplittableRandom jitter;
        private final OtlpGenerator generator;

        Worker(OtlpClientSender sender, SplittableRandom jitter) {
            this.sender = sender;
            this.jitter = jitter;
            generator = options.generator(startedWallNanos);
        }

        @Override
        public void run() {
            try {
                boolean more = true;
                while (more) {
                    more = nextRequest();
                }
            } catch (InterruptedException e) {
                // The executor is shutting down, which ends the run. Requests in flight stay unacknowledged.
                Thread.currentThread().interrupt();
            } catch (RuntimeException | Error e) {
                failure.compareAndSet(null, e);
                close();
            } finally {
                laneEnded();
            }
        }

        /// @return false if the run starts no further requests
        private boolean nextRequest() throws InterruptedException {
            long number = nextRequest.getAndIncrement();
            long inSignal = number / options.signals.size();
            if (number >= options.maxRequests || inSignal >= LoadResultTracker.MAX_REQUESTS) {
                return false;
            }
            long due = options.rowsPerSecond > 0
                    ? startedNanos + (long) (number * (options.rowsPerRequest / options.rowsPerSecond) * 1e9)
                    : clocks.monotonicNanos();
            if (!waitUntil(due, true)) {
                return false;
            }
            // Without a rate, a request is due when the run lets it start.
            long began = options.rowsPerSecond > 0 ? due : clocks.monotonicNanos();
            Signal signal = options.signals.get((int) (number % options.signals.size()));
            int request = (int) inSignal;
            LoadResultTracker tracker = Objects.requireNonNull(tallies.get(signal));
            generator.write(signal, (long) request * options.rowsPerRequest, options.rowsPerRequest);
            ByteBuffer body = ByteBuffer.wrap(generator.array(), generator.offset(), generator.length());
            ClientExportRequest export =
                    new ClientExportRequest(signal, options.tenantOf(inSignal), body, options.gzip);
            tracker.begun(request);
            switch (sendUntilAnswered(export, tracker)) {
                case ClientSendResult.Acknowledged acknowledged -> {
                    latencies.record(clocks.monotonicNanos() - began);
                    tracker.acknowledged(request, acknowledged.rejected(), generator.length());
                    if (acknowledged.rejected() > 0) {
                        refusal(signal.label() + " rejected " + CountText.count(acknowledged.rejected(), "row") + ": "
                                + acknowledged.why());
                    }
                    if (isSentTwice(number)) {
                        sendAgain(export, tracker);
                    }
                }
                case ClientSendResult.Rejected refused -> {
                    tracker.refused(request);
                    refusal(signal.label() + " rejected: " + refused.why());
                }
                case ClientSendResult.Again _ -> {
                }
            }
            return true;
        }

        /// Sends an acknowledged request a second time. The result does not change the first acknowledgement.
        private void sendAgain(ClientExportRequest export, LoadResultTracker tracker) throws InterruptedException {
            switch (sendUntilAnswered(export, tracker)) {
                case ClientSendResult.Acknowledged acknowledged -> tracker.duplicateAcknowledged();
                case ClientSendResult.Rejected refused ->
                    refusal(export.signal().label() + " rejected when sent twice: " + refused.why());
                case ClientSendResult.Again _ -> {
                }
            }
        }

        /// Sends a request until it has a final answer, or the run ends.
        private ClientSendResult sendUntilAnswered(ClientExportRequest export, LoadResultTracker tracker)
                throws InterruptedException {
            for (int failures = 0;; failures++) {
                long timeout =
                        Math.clamp(giveUp.nanosLeft(clocks.monotonicNanos()), 1, options.requestTimeout.toNanos());
                tracker.bytesSent.addAndGet(export.body().remaining());
                ClientSendResult answer = sender.send(export, timeout);
                if (!(answer instanceof ClientSendResult.Again again)) {
                    return answer;
                }
                if (again.throttled()) {
                    lastDelay = again.why();
                    tracker.requestsThrottled.incrementAndGet();
                } else {
                    lastUnanswered = again.why();
                }
                // The workers wait at least as long as the server asked, and a little longer, so that they do not all
                // return at once.
                long wait = again.delayNanos() >= 0
                        ? again.delayNanos() + jitter.nextLong(Math.max(again.delayNanos() / 8, 1_000_000))
                        : BACKOFF.randomPauseNanos(failures, jitter);
                if (!waitUntil(clocks.monotonicNanos() + wait, false)) {
                    return again;
                }
                tracker.requestsRetried.incrementAndGet();
            }
        }

        private boolean isSentTwice(long number) {
            double drawn = (RowRandom.mix(options.seed ^ RowRandom.mix(number + 1)) >>> 11) * 0x1.0p-53;
            return drawn < options.duplicates;
        }

        private void refusal(String what) {
            firstRefusal.compareAndSet("", what);
        }
    }
}
