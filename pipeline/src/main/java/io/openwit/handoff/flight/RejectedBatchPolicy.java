package io.openwit.handoff.flight;

import io.grpc.Status;
import io.openwit.handoff.HandoffDeliveryContext;
import io.openwit.handoff.HandoffRecipient;
import io.openwit.model.BatchHeader;
import io.openwit.model.BatchId;
import io.openwit.model.Deadline;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.stepper.Backoff;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Alarms;
import java.time.Duration;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Decides what happens to a batch that the endpoint does not take although it was sent alone.
///
/// | the endpoint | then the batch |
/// |---|---|
/// | rejects it [#MAX_REJECTIONS] times, and has taken another batch since the first time | moves to the dead letters |
/// | does the same to a tenant's next batches, and has taken any batch within a minute | these move there too |
/// | rejects it, and has taken nothing for a minute | one batch a minute moves there, and after ten minutes each |
/// | rejects it, but the dead letters are full | stays in the WAL and is sent again; alarm `batch-refused` |
/// | breaks the stream or is silent, but takes others | stays in the WAL and is sent again; alarm `batch-refused` |
///
/// Owned by the handoff's thread.
final class RejectedBatchPolicy {
    static final int MAX_REJECTIONS = 3;

    /// An endpoint that takes nothing may be faulty itself, or may be in the middle of an upgrade. So only one batch
    /// moves to the dead letters in this time.
    private static final long PROBE_NANOS = 60_000_000_000L;

    /// After this time without a taken batch each rejected batch moves to the dead letters. Otherwise a tenant that
    /// sends nothing but bad batches would fill the WAL.
    private static final long PATIENCE_NANOS = 600_000_000_000L;

    /// An endpoint that has taken nothing for this long is treated as one that rejects everything.
    private static final long REJECTS_ALL_NANOS = 5_000_000_000L;

    /// For this long after a rejection, batches of the same tenant and signal are sent alone.
    private static final long SUSPICION_NANOS = 60_000_000_000L;

    /// After this many taken batches in a row, a tenant's batches are sent with the others again.
    private static final int TAKEN_IN_A_ROW = 8;

    private static final int MAX_SUSPECTS = 1024;

    /// All batches together that stay in the WAL are sent again at this rate at most, one in 20 ms.
    private static final long PACE_NANOS = 20_000_000L;

    /// A batch may crash the endpoint's process, so it is sent less and less often.
    private static final Backoff AFTER_BREAKS = new Backoff(Duration.ofSeconds(1), Duration.ofMinutes(2));

    private final HandoffDeliveryContext<?> context;
    private final HandoffRecipient recipient;

    /// Batches that were not taken when they were sent alone, and that are sent again.
    private final Set<BatchId> stuck = new TreeSet<>();

    /// What the alarm says of the last of them.
    private String lastStuck = "";

    /// Why no batch can be taken, if the last of them has shown a wrong setting; otherwise null.
    private @Nullable FailureReason wrongSetting;

    /// The batch for which all others wait; empty while others are delivered.
    private String blocker = "";

    /// When the endpoint last took a batch of each signal.
    private final Map<Signal, Long> takenAtNanos = new EnumMap<>(Signal.class);

    /// When the endpoint first rejected a batch after it last took one, or after it last had another trouble; null if
    /// it has rejected none since.
    private @Nullable Long rejectingSinceNanos;

    /// When one more batch may move to the dead letters although the endpoint takes nothing.
    private final Deadline nextProbe = new Deadline(0);

    /// The last rejection of each tenant and signal, the oldest first.
    private final Map<Source, Suspicion> suspects = new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<Source, Suspicion> eldest) {
            return size() > MAX_SUSPECTS;
        }
    };

    private record Source(TenantId tenant, Signal signal) {}

    /// @param taken batches that the endpoint has taken since the rejection, each sent alone
    /// @param isProven whether the endpoint has rejected a batch for good, and took others meanwhile
    private record Suspicion(long rejectedAtNanos, int taken, boolean isProven) {}

    RejectedBatchPolicy(HandoffDeliveryContext<?> context) {
        this.context = context;
        recipient = context.recipient;
    }

    /// Whether a stream that ends with this status was rejected for its content. The other failures say nothing about a
    /// batch: the endpoint is away, is too slow, or does not know this sender.
    static boolean isRejection(Status status) {
        return switch (status.getCode()) {
            case OK, UNAVAILABLE, ABORTED, DEADLINE_EXCEEDED, UNAUTHENTICATED, PERMISSION_DENIED -> false;
            default -> true;
        };
    }

    // --- what the endpoint does

    /// Notes that the endpoint has a batch.
    void taken(Signal signal, FlightDelivery delivery, long now) {
        takenAtNanos.put(signal, now);
        rejectingSinceNanos = null;
        if (delivery.history.wasSentAlone) {
            Source source = new Source(delivery.tenant, signal);
            suspects.computeIfPresent(source, (_, before) -> before.taken + 1 >= TAKEN_IN_A_ROW
                    ? null
                    : new Suspicion(before.rejectedAtNanos, before.taken + 1, false));
        }
        settle(delivery);
        recipient.count(signal, HandoffRecipient.Result.SENT, delivery.rows);
        context.deadLetters.withdraw(delivery.id);
    }

    /// Notes that a stream has failed for a reason that has nothing to do with its batches.
    void onUnrelatedFailure() {
        rejectingSinceNanos = null;
    }

    /// Notes that the endpoint has rejected a stream with this batch in flight.
    void rejectedTogether(FlightDelivery delivery, long now) {
        delivery.history.rejected(now);
        if (rejectingSinceNanos == null) {
            rejectingSinceNanos = now;
            nextProbe.set(now, PROBE_NANOS);
        }
    }

    /// Counts a rejection of a batch that was sent alone.
    ///
    /// @return whether the batch moves to the dead letters
    boolean rejectedAlone(Signal signal, FlightDelivery delivery, long now) {
        rejectedTogether(delivery, now);
        delivery.history.rejections++;
        boolean isProven = delivery.history.rejections >= MAX_REJECTIONS
                && hasTakenSince(now - delivery.history.nanosSinceRejection(now));
        if (delivery.history.wasSentAlone) {
            Source source = new Source(delivery.tenant, signal);
            Suspicion before = suspects.remove(source);
            isProven |= before != null && before.isProven && !hasRejectedAllFor(PROBE_NANOS, now);
            suspects.put(source, new Suspicion(now, 0, isProven));
        }
        return delivery.history.rejections >= MAX_REJECTIONS && (isProven || mayProbe(now));
    }

    private boolean mayProbe(long now) {
        if (!nextProbe.isDue(now)) {
            return false;
        }
        if (!hasRejectedAllFor(PATIENCE_NANOS, now)) {
            nextProbe.set(now, PROBE_NANOS);
        }
        return true;
    }

    private boolean hasRejectedAllFor(long nanos, long now) {
        Long since = rejectingSinceNanos;
        return since != null && now - since > nanos;
    }

    /// Another signal's batch counts too: it shows that the endpoint works.
    private boolean hasTakenSince(long sinceNanos) {
        return takenAtNanos.values().stream().anyMatch(at -> at - sinceNanos > 0);
    }

    /// Counts a stream that broke, or was silent, with this batch alone on it.
    ///
    /// @return whether the batch is the reason: the endpoint has taken others of its signal meanwhile
    boolean onStreamBroken(Signal signal, FlightDelivery delivery, long now) {
        delivery.history.onStreamBroken(now);
        delivery.history.breaks++;
        Long takenAt = takenAtNanos.get(signal);
        return takenAt != null && now - takenAt < delivery.history.nanosSinceBreak(now);
    }

    /// Whether the endpoint rejects all batches at present, and may be faulty itself. Then most of them wait until it
    /// takes one again, and are not sent alone.
    boolean rejectsAll(long now) {
        return hasRejectedAllFor(REJECTS_ALL_NANOS, now) && !hasRejectedAllFor(PATIENCE_NANOS, now);
    }

    /// Whether batches of this tenant and signal were rejected lately.
    boolean isSuspect(BatchHeader header, long now) {
        Suspicion suspicion = suspects.isEmpty() ? null : suspects.get(new Source(header.tenant(), header.signal()));
        return suspicion != null && now - suspicion.rejectedAtNanos < SUSPICION_NANOS;
    }

    /// Whether the endpoint has taken no batch of this tenant and signal since it last rejected one.
    boolean rejectsAllOf(BatchHeader header) {
        Suspicion suspicion = suspects.get(new Source(header.tenant(), header.signal()));
        return suspicion != null && suspicion.taken == 0;
    }

    // --- what happens to the batch

    /// Lets a rejected batch wait until it is sent again.
    ///
    /// @param whyNot the reason why it does not move to the dead letters
    void postpone(FlightSendQueue sendQueue, FlightDelivery delivery, FailureReason why, String whyNot, long now) {
        int before = Math.max(0, delivery.history.rejections - 1);
        long pause = Backoff.USUAL.randomPauseNanos(before, context.random);
        if (delivery.history.rejections >= MAX_REJECTIONS) {
            pause = Math.max(pause, stuck.size() * PACE_NANOS);
        }
        delivery.history.finalRejection = null;
        sendQueue.awaitUntil(delivery, now + pause);
        stuck.add(delivery.id);
        wrongSetting = why.fault() == null ? null : why;
        raise(recipient + " rejects batch " + delivery.id + ": " + why.words()
                + "; it stays in the WAL and is sent again, " + whyNot + "; " + recipient.howToSetAside(delivery.id));
    }

    /// Lets a batch wait that breaks its stream.
    void postponeBroken(FlightSendQueue sendQueue, FlightDelivery delivery, String why, long now) {
        sendQueue.awaitUntil(delivery,
                now + AFTER_BREAKS.randomPauseNanos(delivery.history.breaks - 1, context.random));
        stuck.add(delivery.id);
        wrongSetting = null;
        raise(recipient + " does not answer batch " + delivery.id + ", but takes others: " + why
                + "; it stays in the WAL and is sent again; " + recipient.howToSetAside(delivery.id));
    }

    private void raise(String what) {
        lastStuck = what;
        Alarms alarms = context.telemetry.alarms();
        if (wrongSetting != null) {
            alarms.raise(Alarm.BATCH_REFUSED, recipient.subject(), recipient + ": " + wrongSetting.words()
                    + ". Afterwards, `openwit deadletter redrive` sends any dead letters", wrongSetting.fault());
            return;
        }
        int maxBatches = context.window.limit();
        String others = blocker.isEmpty()
                ? "Others are delivered until the WAL is full, or " + maxBatches + " batches wait behind the oldest"
                : "Delivery has stopped: " + maxBatches + " batches wait behind " + blocker
                        + ". Repair the server, or make room for dead letters (`openwit deadletter redrive`,"
                        + " deadletter.max_bytes) and run `openwit deadletter set-aside " + blocker + "`";
        String count = ". Batches that wait like this: " + stuck.size() + ". ";
        alarms.raise(Alarm.BATCH_REFUSED, recipient.subject(), what + count + others);
    }

    /// Notes whether delivery has stopped because the window is full of batches that wait for a rejected one.
    ///
    /// @param oldest the batch that all others wait for; null if delivery goes on
    void blockedBy(@Nullable FlightDelivery oldest) {
        String now = oldest == null || !stuck.contains(oldest.id) ? "" : oldest.idText;
        if (!now.equals(blocker)) {
            blocker = now;
            if (!stuck.isEmpty()) {
                raise(lastStuck);
            }
        }
    }

    /// Ends the alarm for a batch that the endpoint or the dead letters have.
    void settle(FlightDelivery delivery) {
        if (stuck.remove(delivery.id) && stuck.isEmpty()) {
            context.telemetry.alarms().clear(Alarm.BATCH_REFUSED, recipient.subject());
        }
    }
}
