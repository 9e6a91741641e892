package io.openwit.storage.files;

import io.openwit.disk.CrashCounter;
import io.openwit.disk.CrashCounter.Advice;
import io.openwit.disk.IoTask;
import io.openwit.telemetry.Alarm;
import io.openwit.telemetry.Telemetry;
import java.io.Closeable;
import java.io.IOException;

/// Runs the work that each start would repeat if it ended the process, and raises the alarm for work that is set aside.
/// See [CrashCounter]. Thread-safe.
///
/// A process cannot tell whether its predecessor ran out of memory or was killed. Two kills during one conversion are
/// common in repeated restarts, so work gets a third attempt.
public final class CrashLoopGuard implements Closeable {
    private final CrashCounter attempts;
    private final Telemetry telemetry;

    CrashLoopGuard(CrashCounter attempts, Telemetry telemetry) {
        this.attempts = attempts;
        this.telemetry = telemetry;
    }

    /// @param partition of this disk or of the lake
    public static String conversion(StagingFileSnapshot staging, Object partition) {
        return "the conversion of " + partition + " in " + StorageLayout.nameOf(staging.file());
    }

    /// Raises the alarm unless the work may run.
    ///
    /// @param work describes the work in the same words in each process
    public Advice advice(String work) {
        Advice advice = attempts.advice(work);
        switch (advice) {
            case RUN -> {
            }
            case POSTPONE ->
                telemetry.alarms().raise(Alarm.STORAGE_WORK_SET_ASIDE, work,
                        "two processes have died during " + work + "; it gets a last"
                                + " attempt " + CrashCounter.LAST_ATTEMPT_AFTER.toSeconds() + " s after the start");
            case GIVE_UP ->
                telemetry.alarms().raise(Alarm.STORAGE_WORK_SET_ASIDE, work,
                        "three processes have died during " + work + ", so it is left"
                                + " out; to try again, give the node more memory, delete " + attempts.path()
                                + " and restart");
        }
        return advice;
    }

    /// Runs the work, and clears its alarm if it succeeds.
    public <T> T run(String work, IoTask<T> steps) throws IOException {
        T result = attempts.run(work, steps);
        telemetry.alarms().clear(Alarm.STORAGE_WORK_SET_ASIDE, work);
        return result;
    }

    @Override
    public void close() throws IOException {
        attempts.close();
    }
}
