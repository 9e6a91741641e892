package io.openwit.cli;

import static java.util.Objects.requireNonNull;

import io.openwit.base.objects.ObjectStore;
import io.openwit.base.objects.ObjectUrl;
import io.openwit.base.objects.ObjectsRefusedException;
import io.openwit.base.process.CommandException;
import io.openwit.base.process.SystemClocks;
import io.openwit.follower.copy.LostCopy;
import io.openwit.follower.handoff.AnsweredBatches;
import io.openwit.follower.handoff.Destination;
import io.openwit.follower.handoff.HandoffConfig;
import io.openwit.follower.handoff.OutputResender;
import io.openwit.follower.handoff.OutputResender.RowResults;
import io.openwit.follower.handoff.StorageDebt;
import io.openwit.follower.handoff.flight.FlightResender;
import io.openwit.follower.handoff.select.Selection;
import io.openwit.follower.output.CopyTarget;
import io.openwit.follower.output.OutputConfig;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import picocli.CommandLine;

/// What `wal replay s3://BUCKET/PATH/NODE` does and prints.
final class CopyReplaying implements LostCopy.Listener {
    private static final long PROGRESS_NANOS = 1_000_000_000L;

    private final String source;
    private final LostCopy copy;
    private final CommandLine command;
    private final PrintWriter out;
    private final PrintWriter err;
    private final SystemClocks clocks = new SystemClocks();
    private long shownAtNanos = clocks.monotonicNanos();

    CopyReplaying(ObjectStore store, String source, CommandLine command) throws CommandException {
        this.source = source;
        this.command = command;
        out = command.getOut();
        err = command.getErr();
        try {
            copy = new LostCopy(store, ObjectUrl.parse(source), Thread::startVirtualThread, clocks);
        } catch (IllegalArgumentException | ObjectsRefusedException e) {
            throw CommandException.usage(String.valueOf(e.getMessage()), e);
        } catch (IOException e) {
            throw CommandException.failed("the WAL in " + source + " cannot be read: " + e.getMessage(), e);
        }
        if (copy.isEmpty()) {
            throw CommandException.failed("there is no copy of a WAL in " + source
                    + ": give processing.wal.copy.url with /NODE, the node.id of the lost node");
        }
    }

    /// Sends to storage, and returns whether it has everything.
    ///
    /// @param answered the batches of earlier runs
    boolean toStorage(Map<Destination, HandoffConfig> configs, Optional<AnsweredBatches> answered)
            throws InterruptedException {
        if (!copy.hasEndpoints() && !copy.outputs().isEmpty()) {
            out.println("nothing is sent: the node ran with handoff.enabled: false, and owes storage nothing");
            return !nameOwedOutputs("");
        }
        boolean isComplete = replay(new LostCopy.Ways() {
            @Override
            public Optional<CopyTarget> toEndpoint(Destination endpoint, List<Destination> all) {
                return Optional.of(StorageDebt.choose(List.copyOf(configs.keySet()), endpoint, all)
                        .map(to -> requireNonNull(configs.get(to)))
                        .map(config -> target(Selection.ALL, () -> new FlightResender(config, clocks), answered))
                        .orElseGet(() -> CopyTarget.closed("add --endpoint " + endpoint.name() + "=grpc://HOST:PORT")));
            }
        });
        nameOwedOutputs("");
        return isComplete;
    }

    /// Sends to one output, and returns whether it has everything.
    boolean toOutput(OutputConfig output, Optional<AnsweredBatches> answered)
            throws CommandException, InterruptedException {
        Set<String> known = copy.outputs().keySet();
        // Without any head, nothing is known about the outputs, and nothing is owed to them.
        if (!known.contains(output.name()) && (copy.hasEndpoints() || !known.isEmpty())) {
            throw CommandException.usage("the node of " + source + " had no output " + output.name()
                    + (known.isEmpty() ? "" : ", only " + String.join(", ", known)));
        }
        // This finds a wrong certificate or token file before anything is sent.
        OutputOptions.connect(output, Selection.ALL).close();
        if (output.isOtlp()) {
            out.println("sending to output " + output.name() + " (" + output.address()
                    + "), which stores the rows again if the replay is repeated or the node starts again");
        }
        // Each start has a connection of its own.
        List<OutputResender> connections = new ArrayList<>();
        CopyTarget target = target(output.selection(), () -> {
            connections.add(connect(output));
            return connections.getLast();
        }, answered);
        boolean isComplete = replay(new LostCopy.Ways() {
            @Override
            public Optional<CopyTarget> toOutput(String name) {
                return Optional.of(target).filter(_ -> name.equals(output.name()));
            }
        });
        RowResults rows = connections.stream().map(OutputResender::results).reduce(RowResults.NONE, RowResults::plus);
        OutputOptions.print(output.address(), rows, command);
        if (copy.hasEndpoints()) {
            err.println("also owed: storage; send its batches with `openwit wal replay " + source + " --endpoint …`");
        }
        nameOwedOutputs(output.name());
        return isComplete;
    }

    private static OutputResender connect(OutputConfig output) throws IOException {
        try {
            return OutputOptions.connect(output, Selection.ALL);
        } catch (CommandException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /// Refused rows stay in the objects, and are only reported.
    private static CopyTarget target(
            Selection selection, CopyTarget.Connector connector, Optional<AnsweredBatches> answered) {
        return new CopyTarget(selection, connector, answered, (_, _) -> false);
    }

    private boolean replay(LostCopy.Ways ways) throws InterruptedException {
        LostCopy.Counts counts = copy.replay(ways, this);
        out.printf(
                Locale.ROOT, "%d batches: %d answered, %d answered before, %d refused; %d damaged places; %d rows%n",
                counts.answered() + counts.answeredBefore() + counts.refused(), counts.answered(),
                counts.answeredBefore(), counts.refused(), counts.damaged(), counts.rows());
        return counts.isComplete();
    }

    /// @return whether there are any
    private boolean nameOwedOutputs(String except) {
        List<String> owed = copy.outputs().entrySet().stream()
                .filter(output -> output.getValue() && !output.getKey().equals(except))
                .map(Map.Entry::getKey)
                .toList();
        owed.forEach(name -> err.println("also owed: output " + name + "; send its batches with `openwit wal replay "
                + source + " --output " + name + " --config FILE`"));
        return !owed.isEmpty();
    }

    @Override
    public void damaged(String line) {
        err.println("damaged: " + line);
    }

    @Override
    public void undelivered(String why) {
        err.println("not delivered: " + why);
    }

    @Override
    public void answered(LostCopy.Counts counts) {
        if (clocks.monotonicNanos() - shownAtNanos >= PROGRESS_NANOS) {
            shownAtNanos = clocks.monotonicNanos();
            out.printf(Locale.ROOT, "answered %d batches so far, %d rows%n", counts.answered(), counts.rows());
            out.flush();
        }
    }
}
