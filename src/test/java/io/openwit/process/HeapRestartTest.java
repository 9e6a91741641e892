package io.openwit.process;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.lang.management.ManagementFactory;
import java.util.List;
import org.junit.jupiter.api.Test;

class HeapRestartTest {
    @Test
    void theProcessGoesOnWithThePlannedHeapAndTheSameArguments() throws Exception {
        Process process = new ProcessBuilder(
                ProcessHandle.current().info().command().orElseThrow(), JvmFlags.NATIVE_ACCESS, "-Xmx64m",
                HeapRestart.MARK, "-cp", System.getProperty("java.class.path"), Planner.class.getName(), "a b", "")
                .redirectErrorStream(true)
                .start();

        assertThat(new String(process.getInputStream().readAllBytes(), UTF_8))
                .contains(process.pid() + " [" + JvmFlags.NATIVE_ACCESS + ", -Xmx96m] [a b, ]");
        assertThat(process.waitFor()).isZero();
    }

    @Test
    void aProcessThatHasThePlannedHeapStartsOnce() {
        assertThat(HeapRestart.withHeap(List.of("java", "-Xmx448m", HeapRestart.MARK, "run"), "-Xmx448m")).isEmpty();
    }

    static final class Planner {
        private Planner() {}

        static void main(String[] arguments) throws CommandException, InterruptedException {
            if (HeapRestart.isProvisional()) {
                HeapRestart.ensure("-Xmx96m");
            }
            System.out.println(ProcessHandle.current().pid() + " "
                    + ManagementFactory.getRuntimeMXBean().getInputArguments() + " " + List.of(arguments));
        }
    }
}
