package io.openwit.admin.console.tail;

import io.openwit.admin.ConsolePage;
import io.openwit.admin.console.tail.TailCursors.Place;
import io.openwit.base.model.Clocks;
import io.openwit.base.model.FingerprintKey;
import io.openwit.wal.Wal;
import io.openwit.wal.WalLook;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// Answers `/api/tail`: the rows that the WAL has forced since a viewer's cursor. Thread-safe.
///
/// The node keeps nothing for a viewer. Calls take turns in the order of their arrival, so one batch is open at a time,
/// and [TailBudget] limits the work of a turn and of all turns together.
public final class TailPage implements ConsolePage {
    private static final long MAX_WAIT_SECONDS = 10;

    /// Held for a turn. Guards the other fields.
    private final Lock turn = new ReentrantLock(true);
    private final WalLook wal;
    private final TailCursors cursors;
    private final TailBudget budget;

    /// @param secret that the node keeps over restarts
    public TailPage(Wal wal, FingerprintKey secret, Clocks clocks, int processors) {
        this.wal = new WalLook(wal);
        cursors = new TailCursors(secret, wal.node());
        budget = new TailBudget(clocks, this.wal::end, processors);
    }

    @Override
    public Map<String, @Nullable Object> answer(Question question) throws IOException {
        TailQuestion asked = TailQuestion.of(question);
        awaitTurn();
        try (wal) {
            budget.beginTurn();
            return answer(asked);
        } finally {
            budget.endTurn();
            turn.unlock();
        }
    }

    private void awaitTurn() throws IOException {
        try {
            if (!turn.tryLock(MAX_WAIT_SECONDS, TimeUnit.SECONDS)) {
                throw new IOException("too many viewers follow the tail of this node; try again later");
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the node is stopping");
        }
    }

    private Map<String, @Nullable Object> answer(TailQuestion asked) throws IOException {
        // A cursor can lie behind the end if the node was restored from a backup.
        Optional<Place> after = asked.after().flatMap(cursors::read).filter(place -> place.batch() <= wal.end());
        TailTurn work = new TailTurn(wal, budget, asked);
        Place next = after.isPresent() ? work.continueAt(after.get()) : work.begin();

        Map<String, @Nullable Object> fields = new LinkedHashMap<>();
        fields.put("cursor", cursors.write(next));
        fields.put("skipped_rows", work.skippedRows());
        fields.put("skipped_uncounted", work.hasSkippedUncounted());
        fields.put("more", work.hasMore());
        fields.put("rows", work.rows());
        return fields;
    }
}
