package io.openwit.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.cli.Main;
import io.openwit.testing.Effort;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Needs a process, because the JDK reads the times of its cache once.
@Tag(Effort.WIDE)
class DnsCacheSettingsTest {
    @Test
    void theProgramRemembersAddressesAndFailuresOnlyForSeconds() throws Exception {
        Process process = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "--add-exports=java.base/sun.net=ALL-UNNAMED",
                "-cp", System.getProperty("java.class.path"),
                Probe.class.getName())
                .redirectErrorStream(true)
                .start();

        assertThat(process.inputReader().readAllAsString()).contains("addresses=3 failures=3");
    }

    /// Runs a command, and then prints the seconds that the JDK goes by.
    static final class Probe {
        private Probe() {}

        public static void main(String[] arguments) {
            Runtime.getRuntime().addShutdownHook(new Thread(
                    () -> System.out.println("addresses=" + policy("get") + " failures=" + policy("getNegative"))));
            Main.main(new String[] {"--version"});
        }

        private static Object policy(String method) {
            try {
                return Class.forName("sun.net.InetAddressCachePolicy").getMethod(method).invoke(null);
            } catch (ReflectiveOperationException e) {
                throw new IllegalStateException(e);
            }
        }
    }
}
