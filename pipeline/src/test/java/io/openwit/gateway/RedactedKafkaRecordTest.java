package io.openwit.gateway;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.rules.AttributeNormalisation;
import io.openwit.rules.AttributeNormalisation.KeyCase;
import io.openwit.rules.RowContentLimits;
import io.openwit.rules.RowRules;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// A JVM loads a native library only once, so each failure to load snappy needs a process of its own.
class RedactedKafkaRecordTest {
    /// The first option causes an `UnsatisfiedLinkError`, and the second a `SnappyError`. snappy-java catches both, and
    /// falls back to its implementation in Java.
    @ParameterizedTest
    @ValueSource(strings = {"-Dorg.xerial.snappy.use.systemlib=true", "-Dorg.xerial.snappy.lib.name=missing"})
    void withoutTheNativeLibraryABlockOfSnappyIsStillToldFromAText(String option) throws Exception {
        Process process = new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--enable-native-access=ALL-UNNAMED", "-Djava.library.path=", option, "-cp",
                System.getProperty("java.class.path"), Child.class.getName()).redirectErrorStream(true).start();

        String output = new String(process.getInputStream().readAllBytes(), UTF_8);

        assertThat(process.waitFor()).as(output).isZero();
        assertThat(output).contains("Failed to load the native library", "kept: [] [{\"a\":1}] ");
    }

    /// Prints what is kept of a block of snappy with one literal, and of a text.
    static final class Child {
        private Child() {}

        static void main() {
            RowRules rules = new RowRules(Optional.empty(), false,
                    new AttributeNormalisation(List.of("password"), List.of(), Map.of(), KeyCase.KEEP));
            StringBuilder kept = new StringBuilder("kept: ");
            for (String sent : List.of("\r0password=rose", "{\"password\":\"rose\",\"a\":1}")) {
                byte[] value = RedactedRejectedInput
                        .ofAnything(sent.getBytes(UTF_8), false, rules, RowContentLimits.DEFAULT).value();
                kept.append('[').append(new String(value, UTF_8)).append("] ");
            }
            System.out.println(kept);
        }
    }
}
