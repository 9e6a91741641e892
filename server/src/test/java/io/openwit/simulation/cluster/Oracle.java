package io.openwit.simulation.cluster;

import io.openwit.simulation.cluster.History.Attempt;
import io.openwit.simulation.cluster.History.Written;
import io.openwit.simulation.cluster.StorageMachine.Copy;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/// Compares what storage has with what the clients have sent. A row needs one copy for each acknowledged event with its
/// content. It may have one for each event that was sent, and one more for each of its [Excuses].
final class Oracle {
    static final String LOST = "lost";
    static final String TWICE = "stored twice";

    // Counts of rows whose retry reached a WAL, and that were stored once.
    static final String ONCE = "once: retry";
    static final String ONCE_ELSEWHERE = "once: retry at another node";
    static final String ONCE_REMEMBERED = "once: retry that only its gateway knows";

    /// Count of rows that two nodes took in the same batch, and that were stored once.
    static final String ONCE_BY_ORIGIN = "once: batch at two nodes";

    /// Count of rows with several events that were all stored.
    static final String EQUAL_EVENTS = "kept: equal events";

    private final History history;
    private final List<String> violations = new ArrayList<>();

    /// The request of each event, by the content of the event.
    private final Map<Row, List<Request>> events = new LinkedHashMap<>();

    private final Map<Row, List<Written>> batches = new HashMap<>();

    Oracle(History history) {
        this.history = history;
        history.attempts.keySet().forEach(request -> request.rows().forEach(row -> add(events, row, request)));
        history.written.forEach(batch -> batch.sending().rows().forEach(row -> add(batches, row, batch)));
    }

    private static <T> void add(Map<Row, List<T>> lists, Row row, T value) {
        lists.computeIfAbsent(row, _ -> new ArrayList<>()).add(value);
    }

    static String counted(Twice excuse) {
        return "twice: " + excuse.title();
    }

    /// Returns the violations, and counts the other findings in the history.
    List<String> judge(Map<Row, List<Copy>> stored) {
        events.forEach((row, requests) -> judge(row, requests, stored.getOrDefault(row, List.of())));
        stored.keySet().stream().filter(row -> !events.containsKey(row))
                .forEach(row -> violations.add("never sent: " + row));
        return violations;
    }

    private void judge(Row row, List<Request> requests, List<Copy> copies) {
        List<Written> written = batches.getOrDefault(row, List.of());
        List<Twice> excuses = new ArrayList<>();
        for (Request request : requests) {
            int unknown = Excuses.unknownRetries(request, history.attempts.get(request));
            excuses.addAll(Collections.nCopies(unknown, Twice.NO_IDENTITY));
        }
        boolean isOneEvent = requests.size() == 1 && excuses.isEmpty();
        excuses.addAll(Excuses.ofCopies(requests.getFirst().signal(), written, copies, isOneEvent));
        int surplus = copies.size() - requests.size();
        if (copies.size() < leastCopies(requests)) {
            violations.add(LOST + ": " + describe(row, requests, copies, written));
        } else if (surplus > excuses.size()) {
            violations.add(TWICE + " with the excuses " + excuses + ": " + describe(row, requests, copies, written));
        } else if (surplus > 0) {
            excuses.subList(0, surplus).forEach(excuse -> history.count(counted(excuse)));
        } else if (surplus == 0 && requests.size() > 1) {
            history.count(EQUAL_EVENTS);
        } else if (surplus == 0 && excuses.isEmpty()) {
            countRecognised(requests.getFirst(), written);
        }
    }

    /// If a client has hung up before its *Accepted* and has not retried, an equal event may count as its retry.
    /// Source: docs/guarantees.md#duplicates, "Events that count as duplicates".
    private long leastCopies(List<Request> requests) {
        long answered = count(requests, attempt -> attempt.isAccepted && attempt.abandonedNanos == History.NEVER);
        return Math.max(answered, Math.min(1, count(requests, attempt -> attempt.isAccepted)));
    }

    private long count(List<Request> requests, Predicate<Attempt> ofAnyAttempt) {
        return requests.stream().map(history.attempts::get).filter(all -> all.stream().anyMatch(ofAnyAttempt)).count();
    }

    private void countRecognised(Request request, List<Written> written) {
        boolean hasMoved = written.stream().map(Written::node).distinct().count() > 1;
        if (written.stream().map(batch -> batch.sending().origin()).distinct().count() == 1) {
            if (hasMoved) {
                history.count(ONCE_BY_ORIGIN);
            }
            return;
        }
        history.count(ONCE);
        if (hasMoved) {
            history.count(ONCE_ELSEWHERE);
        }
        if (!request.identifiesItself()) {
            history.count(ONCE_REMEMBERED);
        }
    }

    private String describe(Row row, List<Request> requests, List<Copy> copies, List<Written> written) {
        StringBuilder text = new StringBuilder(row + " has " + requests.size() + " events, and the copies " + copies);
        for (Request request : requests) {
            text.append("\n  ").append(request);
            for (Attempt attempt : history.attempts.get(request)) {
                text.append("\n    at %s to %s: accepted %s, refused %s, abandoned %s".formatted(
                        time(attempt.nanos), attempt.gateway, attempt.isAccepted, time(attempt.refusedNanos),
                        time(attempt.abandonedNanos)));
            }
        }
        for (Written batch : written) {
            text.append("\n  at %s %s wrote %s: whole %s, begun %s, out of reach %s, calm for %s".formatted(
                    time(batch.nanos()), batch.node(), batch.sending().origin(), batch.isWhole(),
                    time(batch.sending().begunNanos()), batch.sending().outOfReach(),
                    time(batch.sending().calmNanos())));
        }
        return text.toString();
    }

    private static String time(long nanos) {
        return nanos == History.NEVER ? "never" : nanos / 1_000_000 + " ms";
    }
}
