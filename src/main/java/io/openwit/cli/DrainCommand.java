package io.openwit.cli;

import io.openwit.base.model.MemberRole;
import io.openwit.base.process.CommandException;
import io.openwit.base.process.ExitCode;
import io.openwit.base.process.SystemClocks;
import io.openwit.cli.client.AdminClient;
import io.openwit.cli.terminal.ProgressBar;
import io.openwit.cli.terminal.ProgressBar.Unit;
import java.io.PrintWriter;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/// `drain`, and with another name `undrain`.
@Command(
        name = "drain",
        description = {
            "Empties a node: it takes no new work, and hands off what it has, also to its outputs.",
            "Returns when the node may be stopped.",
            "The node goes on draining if this command is interrupted, and also after a restart, until `undrain`.",
            "The archive and the dead letters stay on the node's volume.",
            "Leave an ingest node running for 5 minutes, so that clients' retries of its rows are recognised."
        })
class DrainCommand extends AdminCommand {
    private static final long LOOK_MILLIS = 500;

    /// Looks between two lines about the progress.
    private static final int LOOKS_PER_LINE = 20;

    /// Consecutive looks that may fail, because the node that is asked may be restarted meanwhile.
    private static final int MAX_FAILURES = 60;

    /// Looks after which a node should have noticed the command.
    private static final int MAX_UNNOTICED = 60;

    @Parameters(paramLabel = "NODE", arity = "0..1", description = "Its node.id. Default: the node at --url.")
    private @Nullable String node;

    /// Whether the node is to be empty in the end.
    boolean drains() {
        return true;
    }

    @Override
    final int run(AdminClient admin) throws CommandException, InterruptedException {
        try (ProgressBar bar = ProgressBar.open(spec.commandLine(), new SystemClocks(), "draining", Unit.ROWS)) {
            return run(admin, bar);
        }
    }

    private int run(AdminClient admin, ProgressBar bar) throws CommandException, InterruptedException {
        PrintWriter out = spec.commandLine().getOut();
        String chosen = node == null ? "" : node;
        Map<String, @Nullable Object> page =
                admin.post(ClusterCommand.PATH + (drains() ? "/drain" : "/undrain"), chosen);
        String name = chosen.isEmpty() ? String.valueOf(page.get("node")) : chosen;
        int failures = 0;
        boolean noticed = false;
        for (int looks = 0;; looks++) {
            Map<?, ?> member = member(page, name);
            String state = String.valueOf(member.get("state"));
            boolean isDraining = state.startsWith("drain");
            if (!Boolean.TRUE.equals(member.get("alive"))) {
                return say(out, name + " is not running, and takes " + (drains() ? "no work" : "work")
                        + " when it starts", ExitCode.DONE);
            }
            if (drains() && state.equals("drained")) {
                out.println(name + " is empty and may be stopped");
                return say(out, leftBehind(admin, name, member), ExitCode.DONE);
            }
            if (!drains() && !isDraining) {
                return say(out, name + " takes work again", ExitCode.DONE);
            }
            noticed = noticed || isDraining == drains();
            if (drains() && !isDraining && noticed) {
                throw CommandException.failed(name + " takes work again, because of another `undrain`");
            }
            if (!noticed && looks >= MAX_UNNOTICED) {
                throw CommandException.failed(
                        name + " has not noticed the command yet; `openwit cluster` shows its state");
            }
            if (looks % LOOKS_PER_LINE == 0 && drains()) {
                out.println(name + " is draining, and still has work" + awaited(member));
                out.flush();
            }
            if (drains() && bar.isShown()) {
                OptionalLong left = backlogRows(admin, name, name.equals(page.get("node")));
                left.ifPresentOrElse(bar::showLeft, () -> bar.add(0));
            }
            TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
            try {
                page = admin.get(ClusterCommand.PATH);
                failures = 0;
            } catch (CommandException e) {
                if (++failures > MAX_FAILURES) {
                    throw e;
                }
            }
        }
    }

    /// The rows that the node's slowest follower has yet to pass; empty if the node that is asked cannot tell.
    private static OptionalLong backlogRows(AdminClient admin, String name, boolean isAsked)
            throws InterruptedException {
        try {
            Stream<Map<?, ?>> nodes = isAsked
                    ? Stream.of(admin.get("/api/flow"))
                    : objects(admin.get("/api/flow/nodes").get("nodes")).filter(of -> name.equals(of.get("node")));
            return nodes.flatMap(of -> objects(of.get("followers")))
                    .flatMapToLong(follower -> follower.get("lag_rows") instanceof Number rows
                            ? LongStream.of(rows.longValue())
                            : LongStream.empty())
                    .max();
        } catch (CommandException _) {
            return OptionalLong.empty(); // the drain goes on, and its own calls report a node that fails
        }
    }

    private static Stream<Map<?, ?>> objects(@Nullable Object list) {
        return list instanceof List<?> items ? items.stream().map(item -> (Map<?, ?>) item) : Stream.empty();
    }

    /// Only the draining node itself knows what it waits for.
    private static String awaited(Map<?, ?> member) {
        return member.get("waits_for") instanceof List<?> names
                ? names.stream().map(String::valueOf).collect(Collectors.joining(", ", ": rows for ", ""))
                : "";
    }

    /// What a drain does not move.
    private static String leftBehind(AdminClient admin, String name, Map<?, ?> member) throws InterruptedException {
        if (!(member.get("roles") instanceof List<?> roles && roles.contains(MemberRole.INGEST.label()))) {
            return "Its dead letters stay on the node, and deleting its volume deletes them.";
        }
        String size;
        Object withGaps = null;
        try {
            Map<String, @Nullable Object> archive = admin.get(ClusterCommand.PATH + "/archive?node=" + name);
            size = "days: " + archive.get("days") + ", bytes: " + archive.get("bytes");
            withGaps = archive.get("outputs_with_gaps");
        } catch (CommandException e) {
            size = "`openwit archive ls` shows its size, which is not known here: " + e.getMessage();
        }
        return "Its archive (" + size + ") and its dead letters stay on the node. Deleting its volume deletes the"
                + " dead letters, and the only copy from which its rows can be restored." + gapAdvice(withGaps);
    }

    /// Only the node itself knows the gaps of its outputs.
    private static String gapAdvice(@Nullable Object outputsWithGaps) {
        if (!(outputsWithGaps instanceof List<?> names)) {
            return "\nIf it has the alarm output-gap, fill the gaps before you delete the volume.";
        }
        return names.stream()
                .map(name -> "\nOutput " + name + " still lacks rows that only this archive has: run `openwit archive"
                        + " restore DATA_DIR --output " + name + " --config FILE --gaps` before you delete the volume.")
                .collect(Collectors.joining());
    }

    private static Map<?, ?> member(Map<String, @Nullable Object> page, String name) {
        return ClusterCommand.members(page).stream()
                .filter(member -> name.equals(member.get("node")))
                .findFirst()
                .orElse(Map.of());
    }

    private static int say(PrintWriter out, String line, int exitCode) {
        out.println(line);
        return exitCode;
    }

    /// `undrain`.
    @Command(name = "undrain", description = "Lets a drained node take work again.")
    static final class Undrain extends DrainCommand {
        @Override
        boolean drains() {
            return false;
        }
    }
}
