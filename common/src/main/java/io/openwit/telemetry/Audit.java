package io.openwit.telemetry;

import io.openwit.model.Clocks;
import io.openwit.model.JsonStrings;
import io.openwit.stepper.OnDemandStepper.Rest;
import io.openwit.stepper.Wakeup;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/// Events that matter for security, one JSON line each: refused accesses and TLS handshakes, reached quotas,
/// reloaded files, drains and erasures. They wait here until a thread of the node writes them to the audit file.
/// Thread-safe.
///
/// In a flood of refusals, [AuditRateLimiter] chooses those that get a line, and further lines count the others.
/// No event contains a token or a payload.
public final class Audit {
    /// Most lines that wait. Further ones are only counted.
    static final int MAX_WAITING = 4096;

    /// Lines that clients cause wait only while fewer lines than this wait, so that reloaded files always find room.
    static final int MAX_WAITING_FOR_CLIENTS = MAX_WAITING - 512;

    /// The reason of a refusal is cut to this length, because it may quote a certificate of the client.
    static final int MAX_REASON_CHARS = 500;

    private static final String ACCESS_REFUSED = "access_refused";
    private static final String HANDSHAKE_REFUSED = "handshake_refused";
    private static final String QUOTA_REACHED = "quota_reached";
    private static final String FILE_RELOADED = "file_reloaded";
    private static final String FILE_REFUSED = "file_refused";
    private static final String DRAIN_ORDERED = "drain_ordered";
    private static final String UNDRAIN_ORDERED = "undrain_ordered";
    private static final String IMPORT_ORDERED = "lake_import_ordered";
    private static final String REPAIR_ORDERED = "lake_repair_ordered";
    private static final String NODE_FORGOTTEN = "lake_node_forgotten";
    private static final String ERASURE_ORDERED = "erasure_ordered";
    private static final String ERASURE_FINISHED = "erasure_finished";
    private static final List<String> EVENTS = List.of(
            ACCESS_REFUSED, HANDSHAKE_REFUSED, QUOTA_REACHED, FILE_RELOADED, FILE_REFUSED, DRAIN_ORDERED,
            UNDRAIN_ORDERED, IMPORT_ORDERED, REPAIR_ORDERED, NODE_FORGOTTEN, ERASURE_ORDERED, ERASURE_FINISHED);

    private static final String BEFORE_EVENT = ",\"event\":\"";

    private final Clocks clocks;
    private final Metrics metrics;
    private final Wakeup wakeup = new Wakeup();

    /// Guarded by itself. A thread may lock [#waiting] while it holds this lock.
    private final Map<Place, AuditRateLimiter> windows = new LinkedHashMap<>();

    /// Guarded by itself.
    private final Deque<String> waiting = new ArrayDeque<>();

    /// A kind of refusal at a port.
    private record Place(String event, String port) {}

    Audit(Clocks clocks, Metrics metrics) {
        this.clocks = clocks;
        this.metrics = metrics;
    }

    /// A client was refused.
    ///
    /// @param port such as `grpc`, `http`, `bulk`, `flight` or `admin`
    /// @param client address of the client
    /// @param reason as in the answer to the client, but it may name an expired token by its id
    public void accessRefused(String port, String client, String reason) {
        refused(new Place(ACCESS_REFUSED, port), address(client), reason);
    }

    /// A client and a port could not agree on TLS. The port is as in [#accessRefused].
    ///
    /// @param reason in plain words
    public void handshakeRefused(String port, String client, String reason) {
        refused(new Place(HANDSHAKE_REFUSED, port), address(client), reason);
    }

    /// A tenant has reached one of its quotas.
    ///
    /// @param quota such as `bytes_per_second`
    public void quotaReached(String tenant, String quota, String port) {
        add(MAX_WAITING_FOR_CLIENTS, QUOTA_REACHED, "tenant", tenant, "quota", quota, "door", port);
    }

    /// The files of the operator were read again.
    ///
    /// @param error why the old content stays in force; empty if the new content is in force
    public void fileReloaded(String files, String error) {
        if (error.isEmpty()) {
            add(MAX_WAITING, FILE_RELOADED, "files", files);
        } else {
            add(MAX_WAITING, FILE_REFUSED, "files", files, "reason", error);
        }
    }

    /// An operator has drained a node, or has taken it back.
    ///
    /// @param client address of the operator
    public void drainOrdered(String node, boolean drains, String client) {
        add(MAX_WAITING, drains ? DRAIN_ORDERED : UNDRAIN_ORDERED, "node", node, "client", address(client));
    }

    /// An operator has ordered this node to move its Parquet files into the lake.
    public void importOrdered(String client) {
        add(MAX_WAITING, IMPORT_ORDERED, "client", address(client));
    }

    /// An operator has ordered this node to repair the lake.
    public void repairOrdered(String client) {
        add(MAX_WAITING, REPAIR_ORDERED, "client", address(client));
    }

    /// An operator has declared a storage node of the lake gone for good.
    public void lakeNodeForgotten(String node, String client) {
        add(MAX_WAITING, NODE_FORGOTTEN, "node", node, "client", address(client));
    }

    /// An operator has ordered the erasure of a tenant, or this node has finished it.
    ///
    /// @param client address of the operator
    /// @param ordered the time of the order
    public void erasure(boolean isFinished, String tenant, String client, Instant ordered) {
        add(MAX_WAITING, isFinished ? ERASURE_FINISHED : ERASURE_ORDERED, "tenant", tenant, "client", address(client),
                "ordered", ordered.toString());
    }

    /// Takes all lines that wait, without line ends.
    public List<String> take() {
        long now = clocks.monotonicNanos();
        endWindows(window -> window.isOver(now));
        synchronized (waiting) {
            List<String> lines = new ArrayList<>(waiting);
            waiting.clear();
            return lines;
        }
    }

    /// The time until [#take] may have lines.
    public Rest rest() {
        synchronized (windows) {
            return windows.isEmpty() ? new Rest(Long.MAX_VALUE, wakeup) : Rest.POLL;
        }
    }

    /// Adds the lines that count refusals at once, because the process stops.
    public void summarise() {
        endWindows(_ -> true);
    }

    /// The kind of event in a line of the audit file; empty if the line is no event.
    public static String eventOf(String line) {
        int at = line.indexOf(BEFORE_EVENT) + BEFORE_EVENT.length();
        return EVENTS.stream().filter(event -> line.startsWith(event, at)).findFirst().orElse("");
    }

    private void refused(Place place, String client, String reason) {
        String shortened = reason.substring(0, Math.min(reason.length(), MAX_REASON_CHARS));
        boolean getsLine;
        synchronized (windows) {
            getsLine = windows.computeIfAbsent(place, _ -> new AuditRateLimiter(clocks.monotonicNanos()))
                    .add(host(client), shortened);
        }
        if (getsLine) {
            add(MAX_WAITING_FOR_CLIENTS, place.event, "door", place.port, "client", client, "reason", shortened);
        } else {
            metrics.auditDropped.inc();
            metrics.auditEvents.labelValues(place.event).inc();
        }
    }

    private void endWindows(Predicate<AuditRateLimiter> isOver) {
        synchronized (windows) {
            windows.entrySet().removeIf(each -> {
                if (!isOver.test(each.getValue())) {
                    return false;
                }
                each.getValue().summarise((host, reason, count) -> addCount(each.getKey(), host, reason, count));
                return true;
            });
        }
    }

    /// The metrics have counted these refusals already, so a line that finds no room changes no metric.
    private void addCount(Place place, String host, String reason, long count) {
        StringBuilder line = begin(place.event, "door", place.port, "client", host, "reason", reason);
        offer(MAX_WAITING_FOR_CLIENTS, line.append(",\"count\":").append(count));
    }

    /// An address without its port.
    private static String host(String client) {
        int colon = client.lastIndexOf(':');
        return colon < 0 ? client : client.substring(0, colon);
    }

    /// Without the slash that Java writes before an address that has no name.
    private static String address(String client) {
        return client.startsWith("/") ? client.substring(1) : client;
    }

    private void add(int maxWaiting, String event, String... fields) {
        if (!offer(maxWaiting, begin(event, fields))) {
            metrics.auditDropped.inc();
        }
        metrics.auditEvents.labelValues(event).inc();
    }

    /// A line without its closing brace.
    private StringBuilder begin(String event, String... fields) {
        StringBuilder line = new StringBuilder(128);
        line.append("{\"time\":\"").append(Instant.ofEpochSecond(0, clocks.wallNanos())).append('"');
        line.append(BEFORE_EVENT).append(event).append('"');
        for (int i = 0; i < fields.length; i += 2) {
            line.append(",\"").append(fields[i]).append("\":");
            JsonStrings.appendAscii(line, fields[i + 1]);
        }
        return line;
    }

    /// Closes a line and lets it wait.
    ///
    /// @return false if there is no room for it
    private boolean offer(int maxWaiting, StringBuilder line) {
        synchronized (waiting) {
            wakeup.wake();
            return waiting.size() < maxWaiting && waiting.add(line.append('}').toString());
        }
    }
}
