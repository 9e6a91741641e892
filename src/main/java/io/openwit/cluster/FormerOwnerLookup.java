package io.openwit.cluster;

import io.openwit.base.model.Batch;
import io.openwit.base.model.BatchConsumer;
import io.openwit.base.model.BatchHeader;
import io.openwit.base.model.Clocks;
import io.openwit.base.model.DuplicateLookup;
import io.openwit.base.model.NodeId;
import io.openwit.base.model.Outcome;
import io.openwit.base.model.RowMask;
import io.openwit.base.model.TenantId;
import io.openwit.base.telemetry.Metrics;
import io.openwit.cluster.ClusterRoutes.Connection;
import io.openwit.cluster.control.RoutingPlanner.Fitness;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/// Recognises the retries of rows whose resource has moved to another ingest node.
///
/// While a tenant is [RecentlyReroutedTenants], the gateway asks all other living ingest nodes which rows of a batch
/// they have, and sends their answers with the batch. A node that does not answer costs repeats, never rows.
/// `docs/internals/decisions/0015-ask-the-former-owner.md` shows why.
///
/// The thread `routing` calls [#see]. The consumers are thread-safe.
final class FormerOwnerLookup {
    /// How long a batch waits for all answers together.
    static final Duration PATIENCE = Duration.ofSeconds(2);

    private final Clocks clocks;
    private final Metrics metrics;
    private final RecentlyReroutedTenants unsettled;
    private Map<NodeId, Fitness> seen = Map.of();
    private volatile List<Connection> living = List.of();

    /// The last question to each node whose answer took longer than [#PATIENCE]. The node is not asked again before
    /// that question has ended, so that a node with a blocked disk does not hold up every batch of the other nodes.
    private final Map<Connection, Future<?>> overdue = new ConcurrentHashMap<>();

    private record Question(Connection owner, Future<Optional<RowMask>> answer) {}

    FormerOwnerLookup(Clocks clocks, Metrics metrics) {
        this.clocks = clocks;
        this.metrics = metrics;
        unsettled = new RecentlyReroutedTenants(clocks);
    }

    /// Takes note of the ingest nodes. Call it before a table that follows from them takes effect.
    ///
    /// Any change of a node's fitness counts, also one that leaves this gateway's table as it is: another gateway may
    /// have seen the next change already.
    ///
    /// @param connections to the nodes that gossip hears
    void see(Map<NodeId, Fitness> nodes, List<Connection> connections) {
        living = connections;
        overdue.keySet().retainAll(connections);
        if (!nodes.equals(seen)) {
            seen = Map.copyOf(nodes);
            unsettled.beginForAll();
        }
    }

    /// Sends batches over the connection, each with the rows that the other nodes have.
    BatchConsumer around(Connection to) {
        BatchConsumer node = to.consumer();
        return batch -> {
            TenantId tenant = batch.header().tenant();
            Outcome outcome = node.consume(unsettled.contains(tenant) ? withAnswers(batch, to) : batch);
            if (outcome instanceof Outcome.Unavailable || outcome instanceof Outcome.Throttled) {
                // The batch may go to a stand-in next, while a retry of its rows comes here again.
                unsettled.beginFor(tenant);
            }
            return outcome;
        };
    }

    private Batch withAnswers(Batch batch, Connection to) {
        List<Connection> others = living.stream().filter(owner -> !owner.equals(to)).toList();
        if (others.isEmpty()) {
            return batch;
        }
        long deadlineNanos = clocks.monotonicNanos() + PATIENCE.toNanos();
        // A question can outlast the batch, whose memory is reused.
        BatchHeader header = batch.header().copy();
        List<Question> questions = new ArrayList<>();
        // A node that counts as failing is asked too, because refusals make it so when a drain begins. Without a
        // connection its question ends at once.
        for (Connection owner : others) {
            if (overdue.getOrDefault(owner, DuplicateLookup.NO_ANSWER).isDone()) {
                questions.add(new Question(owner, owner.recognise(header)));
            } else {
                metrics.questions.labelValues("unanswered").inc();
            }
        }
        RowMask elsewhere = RowMask.NONE;
        for (Question question : questions) {
            Optional<RowMask> answer = await(question, deadlineNanos);
            metrics.questions.labelValues(answer.isPresent() ? "answered" : "unanswered").inc();
            elsewhere = elsewhere.union(answer.orElse(RowMask.NONE));
        }
        metrics.rowsFoundElsewhere.inc(elsewhere.count());
        return new Batch(batch.header(), batch.rows(), elsewhere);
    }

    private Optional<RowMask> await(Question question, long deadlineNanos) {
        try {
            return question.answer().get(deadlineNanos - clocks.monotonicNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            overdue.put(question.owner(), question.answer());
            return Optional.empty();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        } catch (ExecutionException e) {
            throw new IllegalStateException("a duplicate check failed instead of ending without an answer", e);
        }
    }
}
