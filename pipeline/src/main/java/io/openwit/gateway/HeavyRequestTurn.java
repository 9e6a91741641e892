package io.openwit.gateway;

import io.openwit.telemetry.ThreadLoopTimes;
import io.openwit.telemetry.ThreadLoopTimes.State;
import java.util.concurrent.Semaphore;

/// A worker's turn to read a heavy request, whose rows need more memory than [GatewayConfig#WORKER_BYTES] allows for.
/// The size of a request does not show that, because tiny rows grow a hundredfold. So the worker pauses in the middle
/// of such a request until it has a turn, and counts as blocked. Owned by one worker.
///
/// A request is heavy if its rows take more than 12 MiB in columns. The gateway has one turn for every eight workers.
final class HeavyRequestTurn {
    private static final int WORKERS_FOR_A_TURN = 8;

    private final Semaphore turns;
    private final ThreadLoopTimes loopTimes;
    private boolean isTaken;

    HeavyRequestTurn(Semaphore turns, ThreadLoopTimes loopTimes) {
        this.turns = turns;
        this.loopTimes = loopTimes;
    }

    /// The turns that this many workers share.
    static Semaphore turnsOf(int workers) {
        return new Semaphore(Math.ceilDiv(workers, WORKERS_FOR_A_TURN), true);
    }

    /// Waits for a turn, unless the worker has one. The wait ends, because a worker with a turn waits for nothing.
    void take() {
        if (!isTaken) {
            loopTimes.enter(State.BLOCKED);
            turns.acquireUninterruptibly();
            loopTimes.enter(State.BUSY);
            isTaken = true;
        }
    }

    /// Ends the turn, if the worker has one.
    void end() {
        if (isTaken) {
            isTaken = false;
            turns.release();
        }
    }
}
