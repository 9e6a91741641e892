package io.openwit.cli.terminal;

import static io.openwit.admin.console.flow.Quantities.about;
import static io.openwit.admin.console.flow.Quantities.bytes;
import static io.openwit.admin.console.flow.Quantities.count;
import static io.openwit.admin.console.flow.Quantities.duration;
import static io.openwit.admin.console.flow.Quantities.percent;

import io.openwit.admin.console.flow.FlowWatch;
import io.openwit.base.process.CommandException;
import io.openwit.base.process.TerminalText;
import io.openwit.cli.client.AdminClient;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// Lays out the answers of `/api/flow` and `/api/tenants` as lines of at most [#WIDTH] columns. Every text of the node
/// passes [TerminalText].
public final class TopScreen {
    static final int WIDTH = 80;

    private static final int MAX_ALARMS = 3;
    private static final int MAX_TENANTS = 5;
    private static final int NAME_WIDTH = 18;

    /// The largest count whose digits fit into a column.
    private static final double MAX_EXACT = 999_999_999;

    /// The first character that a terminal may show two columns wide.
    private static final int FIRST_WIDE = 0x1100;

    private static final String STAGE = "%1s %-18s %10s %5s %7s  %s";
    private static final String TENANT = "  %-18s %10s %11s %11s %11s %11s";
    private static final List<String> TERMS =
            List.of("received", "accepted", "duplicate", "rejected", "refused", "in_flight");

    private final Part flow;
    private final List<String> lines = new ArrayList<>();

    /// An object of an answer. A missing object is empty, and a missing number is 0.
    private record Part(Map<?, ?> fields) {
        boolean has(String name) {
            return fields.get(name) != null;
        }

        Part part(String name) {
            return new Part(fields.get(name) instanceof Map<?, ?> map ? map : Map.of());
        }

        List<Part> list(String name) {
            return fields.get(name) instanceof List<?> list
                    ? list.stream().map(item -> new Part((Map<?, ?>) item)).toList()
                    : List.of();
        }

        String text(String name) {
            return has(name) ? safe(String.valueOf(fields.get(name))) : "";
        }

        double number(String name) {
            return fields.get(name) instanceof Number number ? number.doubleValue() : 0;
        }
    }

    private TopScreen(Part flow) {
        this.flow = flow;
    }

    /// Asks the node.
    ///
    /// @throws CommandException the node cannot be reached, or refuses
    public static List<String> read(AdminClient admin) throws CommandException, InterruptedException {
        Map<String, @Nullable Object> flow = admin.get("/api/flow");
        if (!new Part(flow).has("verdict")) {
            throw CommandException.failed(admin.url() + " is not the admin address of a node");
        }
        return of(flow, new Part(flow).has("balance") ? admin.get("/api/tenants") : Map.of());
    }

    static List<String> of(Map<?, ?> flow, Map<?, ?> tenants) {
        TopScreen screen = new TopScreen(new Part(flow));
        screen.head();
        screen.alarms();
        screen.balance();
        screen.stages();
        screen.tenants(new Part(tenants).list("tenants"));
        return screen.lines;
    }

    /// The screen while the node does not answer.
    public static List<String> ofFailure(String message) {
        TopScreen screen = new TopScreen(new Part(Map.of()));
        screen.wrap("trying again: ", safe(message), Integer.MAX_VALUE);
        return screen.lines;
    }

    private void head() {
        Instant now = Instant.parse(flow.text("time"));
        Duration uptime = Duration.between(Instant.parse(flow.text("started")), now);
        add("%s  %s  %s  up %s  %s UTC".formatted(
                cut(flow.text("node"), NAME_WIDTH), flow.text("role") + " " + flow.text("version"), flow.text("state"),
                duration((double) Math.max(0, uptime.toSeconds())),
                DateTimeFormatter.ISO_LOCAL_TIME.format(now.truncatedTo(ChronoUnit.SECONDS).atOffset(ZoneOffset.UTC))));
        Part verdict = flow.part("verdict");
        wrap("[" + verdict.text("level") + "] ", verdict.text("sentence"), Integer.MAX_VALUE);
    }

    private void alarms() {
        List<Part> alarms = flow.list("alarms");
        alarms.stream()
                .limit(MAX_ALARMS)
                .forEach(alarm -> wrap("alarm: ", alarm.text("name") + ": " + alarm.text("detail"), 2));
        if (alarms.size() > MAX_ALARMS) {
            add("and " + (alarms.size() - MAX_ALARMS) + " more at /health/ready");
        }
    }

    private void balance() {
        if (!flow.has("balance")) {
            return;
        }
        Part rates = flow.part("rates");
        lines.add("");
        balanceLine("", term -> term.replace('_', ' '));
        balanceLine("rows", term -> fitted(flow.part("balance").number(term)));
        balanceLine("rows/s", term -> rates.has(term) ? about(rates.number(term)) : "");
    }

    private void balanceLine(String title, UnaryOperator<String> cell) {
        add("%-7s".formatted(title) + TERMS.stream().map(cell).map(" %11s"::formatted).collect(Collectors.joining()));
    }

    private void stages() {
        if (!flow.has("gateway") && !flow.has("wal") && !flow.has("storage")) {
            return;
        }
        lines.add("");
        add(STAGE.formatted("", "stage", "rows/s", "busy", "blocked", ""));
        for (Part door : flow.list("doors")) {
            stage("door " + door.text("name"), door, door.number("rows_per_second"),
                    bytes(door.number("bytes_per_second")) + "/s");
        }
        if (flow.has("gateway")) {
            Part gateway = flow.part("gateway");
            stage("gateway", gateway, flow.part("rates").number("received"),
                    percent(gateway.number("memory_share")) + " of its memory");
        }
        if (flow.has("wal")) {
            Part wal = flow.part("wal");
            stage("wal", wal, wal.number("rows_per_second"),
                    bytes(wal.number("used_bytes")) + " of " + bytes(wal.number("max_bytes")));
        }
        for (Part follower : flow.list("followers")) {
            stage(follower.text("name"), follower, follower.number("rows_per_second"), backlog(follower));
        }
        if (flow.has("storage")) {
            Part storage = flow.part("storage");
            stage("storage", storage, storage.number("rows_per_second"),
                    bytes(storage.number("bytes")) + ", " + bytes(storage.number("free_bytes")) + " free");
        }
    }

    /// The culprit of the verdict gets a mark.
    private void stage(String name, Part stage, double rate, String detail) {
        Part load = stage.part("load");
        UnaryOperator<String> share = state -> load.has(state) ? percent(load.number(state)) : "";
        add(STAGE.formatted(name.equals(flow.part("verdict").text("stage")) ? ">" : "", cut(name, NAME_WIDTH),
                about(rate), share.apply("busy"), share.apply("blocked"), detail));
    }

    private static String backlog(Part follower) {
        boolean isFailing = Boolean.TRUE.equals(follower.fields.get("failing"));
        if (follower.number("age_seconds") < FlowWatch.BEHIND_SECONDS) {
            return isFailing ? "failing" : "up to date";
        }
        return (isFailing ? "failing: " : "behind: ") + about(follower.number("lag_rows"), "row") + ", "
                + duration(follower.number("age_seconds"));
    }

    private void tenants(List<Part> tenants) {
        if (tenants.isEmpty()) {
            return;
        }
        lines.add("");
        add(TENANT.formatted(tenants.size() > MAX_TENANTS ? "top " + MAX_TENANTS + " of " + tenants.size() : "tenant",
                "rows/s", "bytes/s", "accepted", "rejected", "refused"));
        tenants.stream()
                .sorted(Comparator.comparingDouble((Part tenant) -> tenant.number("rows_per_second"))
                        .thenComparingDouble(tenant -> tenant.number("received"))
                        .reversed())
                .limit(MAX_TENANTS)
                .forEach(tenant -> add(TENANT.formatted(cut(tenant.text("tenant"), NAME_WIDTH),
                        about(tenant.number("rows_per_second")), bytes(tenant.number("bytes_per_second")),
                        fitted(tenant.number("accepted")), fitted(tenant.number("rejected")),
                        fitted(tenant.number("refused")))));
    }

    private static String fitted(double rows) {
        return rows <= MAX_EXACT ? count(rows) : count(rows / 1e6) + " M";
    }

    private void add(String line) {
        lines.add(cut(line.stripTrailing(), WIDTH));
    }

    /// Adds a text that breaks between words, with a label before its first line. The last line is cut.
    private void wrap(String label, String text, int maxLines) {
        int room = WIDTH - label.length();
        String rest = text;
        for (int line = 1; !rest.isEmpty(); line++) {
            int fits = line == maxLines ? rest.length() : charsWithin(rest, room);
            int space = fits == rest.length() ? -1 : rest.lastIndexOf(' ', fits);
            int end = space > 0 ? space : fits;
            add((line == 1 ? label : " ".repeat(label.length())) + rest.substring(0, end));
            rest = rest.substring(end).stripLeading();
        }
    }

    private static String cut(String text, int columns) {
        return charsWithin(text, columns) == text.length()
                ? text
                : text.substring(0, charsWithin(text, columns - 2)) + "..";
    }

    /// The length of the longest beginning of the text that surely fits.
    private static int charsWithin(String text, int columns) {
        int chars = 0;
        for (int used = 0; chars < text.length(); chars = text.offsetByCodePoints(chars, 1)) {
            used += text.codePointAt(chars) < FIRST_WIDE ? 1 : 2;
            if (used > columns) {
                break;
            }
        }
        return chars;
    }

    private static String safe(String text) {
        return TerminalText.line(text).replace('\t', ' ');
    }
}
