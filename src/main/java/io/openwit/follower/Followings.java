package io.openwit.follower;

import io.openwit.base.erase.Eraser;
import io.openwit.base.model.Clocks;
import io.openwit.base.process.StopSteps;
import io.openwit.base.process.StopWatch;
import io.openwit.wal.Follower;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Takes all followers of a node through the phases of [Following], in the order of their list.
public final class Followings {
    private static final Logger LOG = Logger.getLogger(Followings.class.getName());
    private static final long LOOK_NANOS = 5_000_000L;

    private final List<Following> all;
    private final StopWatch stopWatch;
    private final Clocks clocks;

    /// For each cursor, whether a stop waits for it at this moment. Empty before [#takeOver].
    private final Map<Follower, BooleanSupplier> awaited = new LinkedHashMap<>();

    public Followings(List<Following> all, StopWatch stopWatch, Clocks clocks) {
        this.all = List.copyOf(all);
        this.stopWatch = stopWatch;
        this.clocks = clocks;
    }

    /// Joins what each follower has, such as its [Following#parts].
    public <T> List<T> collect(Function<Following, List<T>> ofOne) {
        return all.stream().flatMap(each -> ofOne.apply(each).stream()).toList();
    }

    /// Bytes of the WAL that the slowest follower has not processed yet.
    public long lagBytes() {
        return collect(Following::cursors).stream().mapToLong(Follower::lagBytes).max().orElse(0);
    }

    /// Whether all followers are done with the whole WAL.
    public boolean areDrained() {
        return lagBytes() == 0 && all.stream().allMatch(Following::flush);
    }

    public void start(Consumer<Eraser> places) {
        for (Following each : all) {
            each.eraser().ifPresent(places);
            each.start();
        }
    }

    public void takeOver() throws InterruptedException {
        for (Following each : all) {
            for (Follower cursor : each.cursors()) {
                StopWatch.Peer peer = stopWatch.watch(
                        "follower " + cursor.name(), () -> cursor.lagBytes() > 0 && each.needsPeer(),
                        cursor::doneBytes, () -> {});
                awaited.put(cursor, () -> cursor.lagBytes() > 0 && each.isWorthWaitingFor(cursor, peer.isGivenUp()));
            }
            each.takeOver();
        }
    }

    /// @param mayCatchUp whether to wait first while the cursors make progress
    /// @return whether all threads that use the WAL have ended
    public boolean stop(boolean mayCatchUp) {
        all.forEach(Following::beginStop);
        if (mayCatchUp) {
            catchUp();
        }
        boolean haveEnded = true;
        for (Following each : all) {
            haveEnded &= each.stop();
        }
        return haveEnded;
    }

    /// Closes the followers and then the WAL. A failure is logged, and keeps no other follower from storing its position.
    public void close(StopSteps.Step closeWal) {
        StopSteps steps = new StopSteps();
        steps.add("followers", () -> all.forEach(Following::finish));
        steps.add("ingest node", closeWal);
        all.forEach(each -> steps.add("follower", each::close));
        steps.run();
    }

    private void catchUp() {
        while (awaited.values().stream().anyMatch(BooleanSupplier::getAsBoolean)
                && stopWatch.timeToFlush().isPositive() && !Thread.currentThread().isInterrupted()) {
            clocks.pause(LOOK_NANOS);
        }
        awaited.keySet().stream()
                .filter(cursor -> cursor.lagBytes() > 0)
                .forEach(cursor -> LOG.log(
                        Level.INFO, "WAL reader continues at the next start: follower={0} lag_bytes={1}",
                        new Object[] {cursor.name(), cursor.lagBytes()}));
    }
}
