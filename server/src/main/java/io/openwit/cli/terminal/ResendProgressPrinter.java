package io.openwit.cli.terminal;

import io.openwit.handoff.BatchToResend;
import io.openwit.handoff.Resender.Answer;
import io.openwit.handoff.Resender.RowResults;
import io.openwit.handoff.resend.Resend;
import io.openwit.handoff.resend.ResendCheckpoint;
import io.openwit.handoff.resend.ResendProgress;
import io.openwit.model.Clocks;
import io.openwit.model.CountText;
import io.openwit.model.Deadline;
import io.openwit.output.OutputConfig;
import java.io.PrintWriter;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;

/// Prints the progress and the sums of a command that sends batches again.
public final class ResendProgressPrinter implements Resend.Listener {
    private static final long PAUSE_NANOS = 1_000_000_000L;

    private final Source source;
    private final PrintWriter out;
    private final PrintWriter err;
    private final Optional<ProgressBar> bar;
    private final Clocks clocks;
    private final Deadline nextLine = new Deadline(0);
    private Optional<Resend> resend = Optional.empty();
    private long answeredRows;

    /// Chooses the words of some lines.
    public enum Source {
        WAL,
        WAL_COPY,
        ARCHIVE
    }

    public ResendProgressPrinter(Source source, CommandLine command, Optional<ProgressBar> bar, Clocks clocks) {
        this.clocks = clocks;
        this.source = source;
        this.bar = bar;
        out = command.getOut();
        err = command.getErr();
    }

    public static void printResumed(ResendCheckpoint state, PrintWriter out) {
        if (state.size() > 0) {
            out.println("continuing: " + CountText.count(state.size(), "batch was", "batches were")
                    + " answered before (" + state.path() + ")");
        }
    }

    /// As [#begin], after a line about earlier runs.
    public Resend resume(ResendCheckpoint state) {
        printResumed(state, out);
        return begin(state);
    }

    /// The loop that this reports on.
    public Resend begin(@Nullable ResendCheckpoint state) {
        nextLine.set(clocks.monotonicNanos(), PAUSE_NANOS);
        resend = Optional.of(new Resend(Optional.ofNullable(state), this));
        return resend.orElseThrow();
    }

    @Override
    public void answered(Answer answer) {
        switch (answer) {
            case Answer.Taken(BatchToResend batch) -> answeredRows += batch.rows();
            case Answer.Refused refusal when !refusal.isRejection() || source == Source.WAL_COPY ->
                err.println((source == Source.ARCHIVE ? "refused: " : "not delivered: ") + refusal.why());
            case Answer.Refused _,Answer.TakenInPart _,Answer.Unfinished _ -> {
            } // the sums show these
        }
    }

    @Override
    public void damaged(String line) {
        err.println("damaged: " + line);
    }

    @Override
    public void undelivered(String why) {
        err.println("not delivered: " + why);
    }

    /// Prints a line at most once a second, unless a bar shows the progress.
    @Override
    public void passed(long amount, ResendProgress counts) {
        bar.ifPresent(shown -> shown.add(amount));
        if (bar.filter(ProgressBar::isShown).isEmpty() && counts.batches() > 0
                && nextLine.renewIfDue(clocks.monotonicNanos(), PAUSE_NANOS)) {
            out.println(source == Source.WAL_COPY
                    ? "answered " + CountText.count(counts.answered(), "batch") + " so far, "
                            + CountText.count(answeredRows, "row")
                    : "answered " + (counts.answered() + counts.answeredBefore()) + " of "
                            + CountText.count(counts.batches(), "batch")
                            + " so far, " + sizeOf(counts));
            out.flush();
        }
    }

    /// @param isStorage false for an output, whose rows [#printRows] counts
    public void printSum(ResendProgress counts, boolean isStorage) {
        String answers = ": " + counts.answered() + " answered, " + counts.answeredBefore()
                + " answered before, " + counts.refused() + " refused";
        String places = "; " + CountText.count(counts.damaged(), "damaged place");
        String size = isStorage ? "; " + sizeOf(counts) : "";
        long heard = counts.answered() + counts.answeredBefore() + counts.refused();
        out.println(switch (source) {
            case WAL -> CountText.count(counts.batches(), "batch") + answers + places + size;
            case WAL_COPY ->
                CountText.count(heard, "batch") + answers + places + "; " + CountText.count(answeredRows, "row");
            case ARCHIVE ->
                CountText.count(counts.batches(), "batch") + answers + ", " + counts.unsent() + " damaged" + size;
        });
    }

    private static String sizeOf(ResendProgress counts) {
        return CountText.count(counts.rows(), "row") + ", " + counts.bytes() + " bytes";
    }

    /// Prints what has become of the rows, also after a failure.
    public void printRows(OutputConfig output) {
        RowResults rows = resend.map(Resend::results).orElse(RowResults.NONE);
        rows.rejectedBy(output.address()).ifPresent(line -> err.println("rejected: " + line));
        rows.tooOld().ifPresent(time -> err.println("too old: " + output.address() + " refuses rows from "
                + time.truncatedTo(ChronoUnit.SECONDS) + " or earlier, an age of "
                + Duration.between(time, Instant.EPOCH.plusNanos(clocks.wallNanos())).toMinutes()
                + " minutes; let the backend accept older rows, and repeat the command"));
        out.println("rows: " + rows.taken() + " taken, " + rows.refused() + " refused, " + rows.rejected()
                + " rejected in a partial success");
    }
}
