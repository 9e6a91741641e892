package io.openwit.gateway;

import com.google.common.collect.ListMultimap;
import com.google.common.collect.MultimapBuilder;
import io.openwit.model.Clocks;
import io.openwit.telemetry.Metrics;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Remembers requests whose rows may be stored although their clients did not get a success, and whose rows only their
/// name identifies. The next request with the same content, including its times, is a retry. It takes over the name, so
/// that the ingest node recognises the rows that it has.
///
/// After a stall, an abandoned attempt may be read later than its retry. It then borrows the name of that retry.
/// Synchronised on itself.
///
/// The gateway sees no failure if the connection breaks after the answer is written, if a proxy keeps the connection
/// open, or if the client has pipelined another request.
final class ExpectedRetries {
    /// Most remembered requests; beyond it, the oldest one is forgotten. Each takes about 200 bytes.
    static final int MAX_REQUESTS = 1 << 16;

    /// How long a request is remembered: the default time for which a Collector retries.
    static final Duration KEPT = Duration.ofMinutes(5);

    /// Most names that can be borrowed; beyond it, the oldest one is forgotten. Each takes about 150 bytes.
    static final int MAX_LOANS = 1 << 13;

    /// How long a name can be borrowed.
    static final Duration LENT = Duration.ofSeconds(10);

    private final Clocks clocks;
    private final Metrics metrics;

    /// All remembered requests, oldest first.
    private final ArrayDeque<Remembered> all = new ArrayDeque<>();

    /// Requests whose name has not been taken over, by content. Equal requests are different events, so each has its
    /// own name.
    private final ListMultimap<RequestDedupName, Remembered> byContent =
            MultimapBuilder.hashKeys().linkedListValues().build();

    /// The name of the latest request with each content, oldest first.
    private final LinkedHashMap<RequestDedupName, Loan> loans = new LinkedHashMap<>();

    private volatile boolean empty = true;

    private record Remembered(RequestDedupName content, RequestDedupName name, long sinceNanos) {}

    /// A name that abandoned attempts of its request may use too.
    static final class Loan {
        private final Remembered request;
        private boolean isBorrowed;

        private Loan(Remembered request) {
            this.request = request;
        }
    }

    ExpectedRetries(Clocks clocks, Metrics metrics) {
        this.clocks = clocks;
        this.metrics = metrics;
    }

    /// @param content fingerprint of all rows of the request
    /// @param name the name under which the rows were sent
    synchronized void add(RequestDedupName content, RequestDedupName name) {
        forget(MAX_REQUESTS - 1);
        Remembered request = new Remembered(content, name, clocks.monotonicNanos());
        all.add(request);
        byContent.put(content, request);
        report();
    }

    /// The name that a request with this content takes over; null if it is not a retry. Each name is returned only
    /// once.
    @Nullable
    RequestDedupName take(RequestDedupName content) {
        return empty ? null : takeOldest(content);
    }

    private synchronized @Nullable RequestDedupName takeOldest(RequestDedupName content) {
        forget(MAX_REQUESTS);
        List<Remembered> equal = byContent.get(content);
        RequestDedupName name = equal.isEmpty() ? null : equal.removeFirst().name;
        report();
        return name;
    }

    /// Offers the name of a request to its abandoned attempts.
    synchronized Loan lend(RequestDedupName content, RequestDedupName name) {
        Loan loan = new Loan(new Remembered(content, name, clocks.monotonicNanos()));
        loans.putLast(content, loan);
        if (loans.size() > MAX_LOANS) {
            loans.pollFirstEntry();
        }
        return loan;
    }

    /// The name of a recent request with this content; null if there is none.
    synchronized @Nullable RequestDedupName borrow(RequestDedupName content) {
        Loan loan = loans.get(content);
        if (loan == null || clocks.monotonicNanos() - loan.request.sinceNanos > LENT.toNanos()) {
            return null;
        }
        loan.isBorrowed = true;
        return loan.request.name;
    }

    /// Ends the offer of a request that was refused, and returns whether another request has used the name.
    synchronized boolean withdraw(Loan loan) {
        loans.remove(loan.request.content, loan);
        return loan.isBorrowed;
    }

    /// Removes old requests, and the oldest ones if there are more than `most`.
    private void forget(int most) {
        long now = clocks.monotonicNanos();
        for (Remembered oldest = all.peek();
                oldest != null && (all.size() > most || now - oldest.sinceNanos > KEPT.toNanos());
                oldest = all.peek()) {
            all.remove();
            List<Remembered> equal = byContent.get(oldest.content);
            // A request whose name was taken over stays in `all` until it is old, but is not in `byContent`.
            if (!equal.isEmpty() && equal.getFirst() == oldest) {
                equal.removeFirst();
            }
        }
    }

    private void report() {
        empty = byContent.isEmpty();
        metrics.unacknowledgedRequests.set(all.size());
    }
}
