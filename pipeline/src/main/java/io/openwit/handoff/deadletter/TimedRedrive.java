package io.openwit.handoff.deadletter;

import io.openwit.deadletter.BatchDeadLetter;
import io.openwit.deadletter.BatchDeadLetterStore;
import io.openwit.handoff.HandoffConfig;
import io.openwit.handoff.flight.FlightResender;
import io.openwit.handoff.select.OutputRowSelection;
import io.openwit.model.BatchId;
import io.openwit.model.Clocks;
import io.openwit.model.Deadline;
import io.openwit.stepper.OnDemandStepper;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;

/// Sends rejected batches to their endpoint again, without an operator, until they are too old.
///
/// A dead letter is sent when its age is 1, 2, 4, 8, 16, 32 and 64 minutes, and then every hour. The age counts from
/// the first rejection, which stands in the dead letter, so a restart changes nothing. After `giveUpAfter` the dead
/// letter waits for an operator's redrive. A dead letter whose rows cannot be opened, or that an operator has set
/// aside, waits for one from the beginning.
///
/// Dead letters are sent one by one, and the sender rests for four fifths of the time, so the endpoint and the network
/// keep most of their capacity for new batches. The endpoint knows a batch by its id, so a dead letter that is sent
/// twice is stored once.
///
/// Owned by the thread that steps it, except for [#stop].
final class TimedRedrive implements OnDemandStepper {
    private static final Logger LOG = Logger.getLogger(TimedRedrive.class.getName());

    private static final long MINUTE_NANOS = 60_000_000_000L;
    private static final long HOUR_MINUTES = 60;
    private static final long LAST_DOUBLED_MINUTES = 64;

    /// After each dead letter, the pause is this many times as long as the sending took.
    private static final int PAUSES_PER_SENDING = 4;

    private static final long SHORTEST_PAUSE_NANOS = 50_000_000L;

    /// The pause after the endpoint could not be reached.
    private static final long AWAY_PAUSE_NANOS = 10_000_000_000L;

    /// How often the sender looks for a first dead letter, which is due only after a minute.
    private static final long POLL_NANOS = 5_000_000_000L;

    private final BatchDeadLetterStore deadLetters;
    private final RedriveTarget.Flight route;
    private final OutputRowSelection selection;
    private final Semaphore sending;
    private final Clocks clocks;

    /// When each dead letter is sent next, by the wall clock.
    private final Map<BatchId, Long> dueNanos = new HashMap<>();

    /// The dead letters that [#dueNanos] was made of.
    private List<BatchDeadLetter> known = List.of();

    private final Deadline restEnd;
    private volatile boolean stopped;
    private volatile @Nullable FlightResender current;

    /// @param sending one permit, held while dead letters are sent, also by an operator's redrive
    TimedRedrive(BatchDeadLetterStore deadLetters, RedriveTarget.Flight route, OutputRowSelection selection,
            Semaphore sending, Clocks clocks) {
        this.deadLetters = deadLetters;
        this.route = route;
        this.selection = selection;
        this.sending = sending;
        this.clocks = clocks;
        restEnd = new Deadline(clocks.monotonicNanos());
    }

    /// Ends the present sending, and lets no other begin. Thread-safe.
    public void stop() {
        stopped = true;
        FlightResender delivery = current;
        if (delivery != null) {
            delivery.abort();
        }
    }

    @Override
    public boolean step() {
        if (stopped || !restEnd.isDue(clocks.monotonicNanos())) {
            return false;
        }
        BatchDeadLetter next = firstDue(clocks.wallNanos());
        if (next == null || !sending.tryAcquire()) {
            return false;
        }
        long began = clocks.monotonicNanos();
        long pause = SHORTEST_PAUSE_NANOS;
        try {
            send(next);
        } catch (IOException e) {
            LOG.fine(() -> "dead letter was not sent: batch=" + next.batch() + ": " + e.getMessage());
            pause = AWAY_PAUSE_NANOS;
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        } finally {
            current = null;
            sending.release();
        }
        long now = clocks.monotonicNanos();
        restEnd.set(now, Math.max(pause, PAUSES_PER_SENDING * (now - began)));
        dueNanos.put(next.batch(), dueAfter(next, clocks.wallNanos()));
        return true;
    }

    @Override
    public Rest rest() {
        return known.isEmpty() ? new Rest(POLL_NANOS) : Rest.POLL;
    }

    private void send(BatchDeadLetter deadLetter) throws IOException, InterruptedException {
        HandoffConfig config = route.connectionOf().apply(deadLetter);
        try (FlightResender delivery = new FlightResender(config, clocks)) {
            current = delivery;
            if (stopped) {
                return;
            }
            if (!DeadLetterResender.of(delivery, selection, deadLetters, List.of(deadLetter)).stored().isEmpty()) {
                route.onTaken().accept(deadLetter);
                LOG.info("dead letter was taken: batch=" + deadLetter.batch() + " endpoint=" + config.endpoint());
            }
        }
    }

    /// The dead letter that should have been sent first; null if none is due.
    private @Nullable BatchDeadLetter firstDue(long wallNanos) {
        learn(wallNanos);
        BatchDeadLetter first = null;
        long firstNanos = wallNanos;
        for (BatchDeadLetter deadLetter : known) {
            long due = dueNanos.getOrDefault(deadLetter.batch(), Long.MAX_VALUE);
            if (due <= firstNanos) {
                first = deadLetter;
                firstNanos = due;
            }
        }
        return first;
    }

    private void learn(long wallNanos) {
        List<BatchDeadLetter> present = deadLetters.all();
        if (present == known) {
            return;
        }
        known = present;
        Map<BatchId, Long> before = Map.copyOf(dueNanos);
        dueNanos.clear();
        for (BatchDeadLetter deadLetter : present) {
            Long due = before.get(deadLetter.batch());
            dueNanos.put(deadLetter.batch(), due == null ? dueAfter(deadLetter, wallNanos) : due);
        }
    }

    /// When a dead letter is sent next, after a time of the wall clock; `Long.MAX_VALUE` if it waits for an operator.
    private long dueAfter(BatchDeadLetter deadLetter, long wallNanos) {
        long first = deadLetter.at().getEpochSecond() * 1_000_000_000L + deadLetter.at().getNano();
        long due = first + nextAgeMinutes(Math.max(0, wallNanos - first) / MINUTE_NANOS) * MINUTE_NANOS;
        long giveUpAfterNanos = route.giveUpAfter().toNanos();
        return deadLetter.stage().equals(BatchDeadLetter.TRANSFER) && due - first <= giveUpAfterNanos ? due
                : Long.MAX_VALUE;
    }

    /// The next age at which a dead letter is sent.
    static long nextAgeMinutes(long ageMinutes) {
        return ageMinutes < LAST_DOUBLED_MINUTES
                ? Math.max(1, Long.highestOneBit(ageMinutes) * 2)
                : (ageMinutes / HOUR_MINUTES + 1) * HOUR_MINUTES;
    }
}
