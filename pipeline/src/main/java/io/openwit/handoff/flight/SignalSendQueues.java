package io.openwit.handoff.flight;

import static java.util.Objects.requireNonNull;

import io.grpc.Metadata;
import io.grpc.Status;
import io.openwit.handoff.HandoffConfig;
import io.openwit.handoff.HandoffConfig.Acknowledge;
import io.openwit.handoff.HandoffDeliveryContext;
import io.openwit.handoff.flight.FlightDelivery.InFlight;
import io.openwit.handoff.sent.SentNote;
import io.openwit.model.CountText;
import io.openwit.model.Deadline;
import io.openwit.model.FailureText;
import io.openwit.model.NodeId;
import io.openwit.model.Signal;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.EndpointFault;
import io.openwit.telemetry.Stage;
import io.openwit.telemetry.StageSpanAttribute;
import io.openwit.telemetry.Telemetry;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;

/// The send queues to one endpoint. Opens their streams, sends batches, polls the answers, and breaks off streams that
/// are silent. When a stream ends, the batches that were in flight on it wait in a [FlightSendQueue] again.
///
/// Owned by the handoff's thread.
final class SignalSendQueues implements Iterable<FlightSendQueue>, AutoCloseable {
    /// A connection that cannot be made is given up after this many times the answer timeout, so that each address of
    /// the endpoint gets its turn.
    private static final int CONNECTING_TIMEOUTS = 4;

    /// An endpoint that needs this many times the answer timeout to end a stream raises an alarm.
    private static final int SLOW_TIMEOUTS = 10;

    /// A connection that was idle for this long is not used again. Balancers and firewalls drop idle connections after
    /// 4 minutes or more, often without telling the client, and the next batch would wait for its answer timeout.
    private static final long IDLE_NANOS = 60_000_000_000L;

    /// An output leaves an older connection, so that it follows a name that has got another address.
    private static final long MAX_AGE_NANOS = 120_000_000_000L;

    private static final String UNANSWERED = "it ended the stream with batches unanswered";

    private final HandoffConfig config;
    private final String endpoint;
    private final String keys;
    private final FlightConnection connection;
    private final RejectedBatchPolicy rejections;
    private final HandoffDeliveryContext<FlightDelivery> context;
    private final Telemetry telemetry;
    private final NodeId sender;

    private final ConcurrentLinkedQueue<FlightPutStream.Event<FlightDelivery>> events = new ConcurrentLinkedQueue<>();
    private final Map<Signal, FlightSendQueue> usual = new EnumMap<>(Signal.class);
    private final Map<Signal, FlightSendQueue> alone = new EnumMap<>(Signal.class);

    /// Whether the endpoint has answered a batch since the start.
    private boolean hasAnswered;

    /// Asked only when the endpoint is silent and has never answered a batch.
    private CompletableFuture<Boolean> isThirdParty = CompletableFuture.completedFuture(false);

    /// The send queues for batches that are sent alone come first.
    private final List<FlightSendQueue> sendQueues = new ArrayList<>();

    private final FlightStreamFailurePolicy failures;

    /// Idle streams that were ended, the oldest first. They are cancelled if the endpoint does not end them too.
    private final ArrayDeque<Retired> retired = new ArrayDeque<>();

    private long inFlightBytes;

    /// When the present attempts to connect began.
    private long connectingSinceNanos;

    /// When a batch was last sent, or the endpoint last said something.
    private long usedAtNanos;

    private final Deadline nextRenewal;
    private boolean rested = true;
    private boolean slow;

    private record Retired(FlightPutStream<FlightDelivery> stream, long sinceNanos) {}

    /// @param connection to the endpoint; owned by this from now on
    /// @param sender this node
    SignalSendQueues(FlightConnection connection, HandoffDeliveryContext<FlightDelivery> context,
            RejectedBatchPolicy rejections, NodeId sender) {
        this.connection = connection;
        this.context = context;
        this.rejections = rejections;
        this.sender = sender;
        config = connection.config;
        keys = context.recipient.flightKeys();
        telemetry = context.telemetry;
        endpoint = config.endpoint().toString();
        long nowNanos = context.clocks.monotonicNanos();
        connectingSinceNanos = nowNanos;
        usedAtNanos = nowNanos;
        nextRenewal = new Deadline(nowNanos + MAX_AGE_NANOS);
        for (Signal signal : Signal.values()) {
            usual.put(signal, new FlightSendQueue(signal, false, context.random, nowNanos));
            alone.put(signal, new FlightSendQueue(signal, true, context.random, nowNanos));
        }
        sendQueues.addAll(alone.values());
        sendQueues.addAll(usual.values());
        failures = new FlightStreamFailurePolicy(config, context, this, rejections, sender);
    }

    /// The send queues for batches that are sent alone come first.
    @Override
    public Iterator<FlightSendQueue> iterator() {
        return sendQueues.iterator();
    }

    /// The send queues in which batches wait, in the order in which they may send: first those for batches that are
    /// sent alone, then the one with the lowest turn.
    List<FlightSendQueue> inTurn(long now) {
        List<FlightSendQueue> waiting = new ArrayList<>(sendQueues.size());
        for (FlightSendQueue sendQueue : sendQueues) {
            if (sendQueue.waiting() > 0) {
                waiting.add(sendQueue);
            }
        }
        if (waiting.size() > 1) {
            waiting.sort(Comparator.comparingLong(sendQueue -> {
                FlightDelivery due = sendQueue.isAlone ? null : sendQueue.firstDue(now);
                return due == null ? -1 : due.turn;
            }));
        }
        return waiting;
    }

    /// The send queue whose stream has many batches in flight.
    FlightSendQueue usual(Signal signal) {
        return requireNonNull(usual.get(signal));
    }

    /// The send queue that sends each batch alone.
    FlightSendQueue alone(Signal signal) {
        return requireNonNull(alone.get(signal));
    }

    // --- what the endpoint says

    /// Whether an answer of the endpoint waits to be handled. Thread-safe.
    boolean hasPendingEvents() {
        return !events.isEmpty();
    }

    /// Handles the endpoint's answers.
    ///
    /// @return whether it has said anything
    boolean pollAnswers(long now) {
        boolean hasProgress = false;
        for (FlightPutStream.Event<FlightDelivery> event = events.poll(); event != null; event = events.poll()) {
            hasProgress = true;
            TimedFlightPutStream stream = (TimedFlightPutStream) event.stream();
            if (stream.sendQueue.streams().contains(stream)) { // else this stream was given up before
                usedAtNanos = now;
                onEvent(stream, event, now);
            }
        }
        return hasProgress;
    }

    private void onEvent(TimedFlightPutStream stream, FlightPutStream.Event<FlightDelivery> event, long now) {
        List<FlightDelivery> taken;
        try {
            taken = stream.taken(event);
        } catch (IOException e) {
            count("unknown_answer");
            if (hasAnswered) {
                breakOff(stream, now, String.valueOf(e.getMessage()));
            } else {
                stream.cancel(String.valueOf(e.getMessage()));
                onOtherProtocol(stream, now, String.valueOf(e.getMessage()));
            }
            return;
        }
        taken.forEach(delivery -> answered(stream, delivery, now));
        if (event instanceof FlightPutStream.Event.Ended<FlightDelivery> ended) {
            onStreamEnd(stream, ended.status(), now);
        } else if (!taken.isEmpty() && stream.sendQueue.isAlone && stream.inFlight().isEmpty()) {
            stream.finish(now);
        }
    }

    private void answered(TimedFlightPutStream stream, FlightDelivery delivery, long now) {
        hasAnswered = true;
        stream.sendQueue.recovered();
        if (delivery.state() instanceof FlightDelivery.InFlight sent) {
            context.recipient.countBytes(delivery.signal, sent.bytes());
        }
        stream.answered(delivery, now);
        endTransfer(delivery, "");
        delivery.moveTo(new FlightDelivery.Stored());
        context.sent().note(SentNote.Kind.TAKEN, delivery);
        count("answered");
        telemetry.followed(context.follower.name(), delivery.id, delivery.arrivalNanos);
        rejections.taken(stream.sendQueue.signal, delivery, now);
        failures.taken();
        context.window.slide();
    }

    private void onStreamEnd(TimedFlightPutStream stream, Status status, long now) {
        if (status.isOk() && !hasAnswered && !stream.inFlight().isEmpty()
                && config.acknowledge() == Acknowledge.PER_BATCH) {
            onOtherProtocol(stream, now, UNANSWERED);
            return;
        }
        FlightSendQueue sendQueue = stream.sendQueue;
        sendQueue.closed(stream);
        List<FlightDelivery> unanswered = List.copyOf(stream.inFlight());
        if (unanswered.isEmpty() && stream.sent() > 0) {
            return; // the next batch opens another stream
        }
        FailureReason why =
                status.isOk() ? FailureReason.of(UNANSWERED) : FlightFailureExplainer.explain(status, config, context);
        unanswered.forEach(delivery -> endTransfer(delivery, why.words()));
        failures.ended(sendQueue, unanswered, status, why, now);
    }

    private void onOtherProtocol(TimedFlightPutStream stream, long now, String why) {
        stream.sendQueue.closed(stream);
        List<FlightDelivery> unanswered = List.copyOf(stream.inFlight());
        unanswered.forEach(delivery -> endTransfer(delivery, why));
        failures.speaksOtherProtocol(stream.sendQueue, unanswered, why + noAnswers(), now);
    }

    /// Breaks off the streams that have waited too long for the endpoint, and leaves a connection that was idle
    /// for too long.
    void checkSilence(long now) {
        boolean isSlow = false;
        for (FlightSendQueue sendQueue : sendQueues) {
            for (int i = sendQueue.streams().size() - 1; i >= 0; i--) {
                isSlow |= checkSilence(sendQueue.streams().get(i), now);
            }
        }
        if (slow && !isSlow) {
            telemetry.alarms().clear(Alarm.STORAGE_SLOW, endpoint);
        }
        slow = isSlow;
        disconnectIfIdle(now);
        renew(now);
    }

    /// The streams on the old connection get their answers, so no batch is sent twice.
    private void renew(long now) {
        if (config.ofOutput().isPresent() && nextRenewal.renewIfDue(now, MAX_AGE_NANOS)) {
            sendQueues.stream().flatMap(sendQueue -> sendQueue.streams().stream()).filter(stream -> stream.sent() > 0)
                    .forEach(stream -> stream.finish(now));
            connection.connectAnew();
        }
    }

    /// @return whether the endpoint takes very long to end the stream
    private boolean checkSilence(TimedFlightPutStream stream, long now) {
        Duration limit = config.answerTimeout();
        long silent = stream.silentNanos(now);
        if (config.acknowledge() == Acknowledge.PER_STREAM && !stream.inFlight().isEmpty()) {
            // The endpoint may be about to commit these batches, and would store them twice if they came again.
            // Keepalive ends the stream if the connection is dead.
            boolean isSlow = silent > SLOW_TIMEOUTS * limit.toNanos();
            if (isSlow && !slow) {
                telemetry.alarms().raise(Alarm.STORAGE_SLOW, endpoint, endpoint + " has not ended a stream for "
                        + silent / 1_000_000_000 + " s, though its connection is alive. "
                        + CountText.count(stream.inFlight().size(), "batch waits", "batches wait")
                        + " for that, the first " + stream.inFlight().getFirst().id
                        + "; if the server hangs, restart it");
            }
            return isSlow;
        }
        if (stream.overtakenNanos() > limit.toNanos()) {
            breakOff(stream, now, "it has not answered batch " + stream.inFlight().getFirst().id
                    + ", but one that was sent " + limit.toMillis() + " ms later");
        } else if (silent > limit.toNanos()) {
            if (stream.inFlight().isEmpty() && stream.sent() > 0) {
                stream.cancel("the stream was ended and its end was not answered");
                stream.sendQueue.closed(stream);
            } else {
                onSilence(stream, now, "it has not responded for " + limit.toMillis() + " ms");
            }
        }
        return false;
    }

    /// OpenWit's storage is silent while it is full, and must get its batches as soon as it has room.
    private void onSilence(TimedFlightPutStream stream, long now, String why) {
        if (stream.sent() == 0 || hasAnswered) {
            breakOff(stream, now, why);
        } else if (isThirdParty.getNow(false)) {
            stream.cancel(why);
            onOtherProtocol(stream, now, why);
        } else {
            breakOff(stream, now, why + noAnswers());
            isThirdParty = EpochAnnouncer.askIfThirdParty(connection, sender);
        }
    }

    private String noAnswers() {
        return hasAnswered ? ""
                : "; if the server is not OpenWit and does not answer with the ids of batches, set " + keys
                        + ".acknowledge: per_stream";
    }

    private void breakOff(TimedFlightPutStream stream, long now, String why) {
        FlightSendQueue sendQueue = stream.sendQueue;
        stream.cancel(why);
        boolean connected = stream.sent() > 0;
        if (!connected && sendQueue.failureReason().isEmpty()) {
            connectingSinceNanos = now;
        }
        if (connected || now - connectingSinceNanos >= CONNECTING_TIMEOUTS * config.answerTimeout().toNanos()) {
            connectingSinceNanos = now;
            connection.connectAnew();
        }
        sendQueue.closed(stream);
        List<FlightDelivery> unanswered = List.copyOf(stream.inFlight());
        unanswered.forEach(delivery -> endTransfer(delivery, why));
        failures.broken(sendQueue, unanswered, FailureReason.of(why), now);
    }

    /// Ends all streams, and leaves the connection, after [#IDLE_NANOS] without use.
    private void disconnectIfIdle(long now) {
        while (!retired.isEmpty() && now - retired.getFirst().sinceNanos > config.answerTimeout().toNanos()) {
            retired.removeFirst().stream.cancel("the stream was ended and its end was not answered");
        }
        if (rested || inFlightBytes > 0 || now - usedAtNanos <= IDLE_NANOS) {
            return;
        }
        rested = true;
        for (FlightSendQueue sendQueue : sendQueues) {
            for (TimedFlightPutStream stream : List.copyOf(sendQueue.streams())) {
                stream.finish(now);
                sendQueue.closed(stream);
                retired.add(new Retired(stream, now));
            }
        }
        connection.connectAnew();
    }

    private void endTransfer(FlightDelivery delivery, String why) {
        InFlight sent = delivery.inFlight();
        inFlightBytes -= sent.bytes();
        if (why.isEmpty()) {
            context.times.onAnswered(context.clocks.monotonicNanos() - sent.sentAtNanos());
        } else {
            context.times.onFailed();
            sent.transfer().failed(why);
        }
        sent.transfer().close();
    }

    /// Takes a batch back that is in flight. The others on its stream are sent again.
    void cancelInFlight(FlightDelivery delivery) {
        for (FlightSendQueue sendQueue : sendQueues) {
            for (TimedFlightPutStream stream : List.copyOf(sendQueue.streams())) {
                if (stream.inFlight().contains(delivery)) {
                    String why = "batch " + delivery.id + " is set aside";
                    stream.cancel(why);
                    sendQueue.closed(stream);
                    stream.inFlight().forEach(sent -> {
                        endTransfer(sent, why);
                        sendQueue.await(sent);
                    });
                }
            }
        }
    }

    // --- what is sent to it

    /// Opens a stream for the send queue. If that is impossible, the send queue pauses.
    void open(FlightSendQueue sendQueue, long now) {
        Metadata headers;
        try {
            headers = connection.headers();
        } catch (IOException e) {
            failures.unreachable(sendQueue, now, FailureReason.of(EndpointFault.UNREADABLE_TOKEN,
                    keys + ".token_file " + config.tokenFile().orElseThrow() + " cannot be read: "
                            + FailureText.of(e)));
            return;
        }
        if (sendQueue.isFailing()) {
            connection.retryNow(); // the send queue's pause is over, and counts instead of gRPC's own
        }
        rested = false;
        usedAtNanos = now;
        sendQueue.opened(new TimedFlightPutStream(connection, headers, sendQueue, events, context::wakeHandoff, now));
    }

    /// Whether nothing is in flight, and nothing may be sent at once.
    boolean areIdle() {
        return inFlightBytes == 0 && sendQueues.stream().allMatch(sendQueue -> sendQueue.readyBatches() == 0);
    }

    /// Whether a batch waits in any send queue.
    boolean haveWaiting() {
        for (FlightSendQueue sendQueue : sendQueues) {
            if (sendQueue.waiting() > 0) {
                return true;
            }
        }
        return false;
    }

    /// Whether so many more bytes may be in flight. One batch always may.
    boolean haveRoom(int bytes) {
        return inFlightBytes == 0 || inFlightBytes + bytes <= config.maxInFlightBytes();
    }

    /// Sends a batch on a stream that takes it.
    ///
    /// @param bytes of the messages
    void send(TimedFlightPutStream stream, FlightDelivery delivery, OutgoingFlightBatch messages, int bytes, long now) {
        FlightSendQueue sendQueue = stream.sendQueue;
        stream.send(delivery, messages, now);
        if (delivery.wasSent()) {
            count("resent");
        }
        Telemetry.Timing transfer = telemetry
                .begin(Stage.TRANSFER)
                .in(telemetry.spans().batch(delivery.origin, delivery.id, sendQueue.signal))
                .with(StageSpanAttribute.SIGNAL, sendQueue.signal.label())
                .with(StageSpanAttribute.BYTES, bytes);
        delivery.moveTo(new InFlight(now, bytes, transfer));
        inFlightBytes += bytes;
        context.times.onSent();
        usedAtNanos = now;
        telemetry.metrics().handoffBytesSent.labelValues(endpoint).inc(bytes);
        if (sendQueue.isAlone || stream.sent() >= config.streamBatches()) {
            requestAnswers(stream, now);
        }
    }

    /// Passes the batches that were sent to the connection. Until then, those of a stream are gathered.
    void flush() {
        for (FlightSendQueue sendQueue : sendQueues) {
            for (TimedFlightPutStream stream : sendQueue.streams()) {
                stream.flush();
            }
        }
    }

    /// Ends the streams of a send queue, if their end is the answer.
    void requestAnswers(FlightSendQueue sendQueue, long now) {
        sendQueue.streams().forEach(stream -> requestAnswers(stream, now));
    }

    private void requestAnswers(TimedFlightPutStream stream, long now) {
        if (config.acknowledge() == Acknowledge.PER_STREAM && !stream.inFlight().isEmpty()) {
            stream.finish(now);
        }
    }

    /// Counts a batch with its result.
    void count(String result) {
        telemetry.metrics().handoffBatches.labelValues(endpoint, result).inc();
    }

    /// Ends the streams without waiting for answers.
    @Override
    public void close() {
        for (FlightSendQueue sendQueue : sendQueues) {
            sendQueue.streams().forEach(stream -> stream.cancel("the sender is stopping"));
        }
        connection.close();
    }
}
