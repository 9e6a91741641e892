package io.openwit.guards;

import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/// Lets each test class begin with OpenWit's log turned on. Commands such as `bench` silence the log of their JVM, which
/// the classes share.
public final class LogLevelReset implements TestExecutionListener {
    @Override
    public void executionStarted(TestIdentifier test) {
        if (test.getSource().orElse(null) instanceof ClassSource) {
            Logger ours = Logger.getLogger("io.openwit");
            if (!ours.isLoggable(Level.INFO)) {
                ours.setLevel(Level.INFO);
            }
        }
    }
}
