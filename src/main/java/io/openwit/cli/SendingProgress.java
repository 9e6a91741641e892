package io.openwit.cli;

import io.openwit.base.model.Clocks;
import io.openwit.cli.terminal.ProgressBar;
import java.io.PrintWriter;
import java.util.Locale;

/// Prints how far a command is that sends batches, at most once a second, unless a bar shows it.
final class SendingProgress {
    private static final long PAUSE_NANOS = 1_000_000_000L;

    private final Clocks clocks;
    private final ProgressBar bar;
    private long shownAtNanos;

    SendingProgress(Clocks clocks, ProgressBar bar) {
        this.clocks = clocks;
        this.bar = bar;
        shownAtNanos = clocks.monotonicNanos();
    }

    void show(PrintWriter out, long answered, long batches, long rows, long bytes) {
        long now = clocks.monotonicNanos();
        if (bar.isShown() || now - shownAtNanos < PAUSE_NANOS) {
            return;
        }
        shownAtNanos = now;
        out.printf(
                Locale.ROOT, "answered %d of %d batches so far, %d rows, %d bytes%n", answered, batches, rows, bytes);
        out.flush();
    }
}
