package io.openwit.cli.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.cli.demo.OtlpRowCounter;
import io.openwit.model.Signal;
import io.openwit.otlp.generate.OtlpGenerator;
import java.io.ByteArrayInputStream;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class OtlpRowCounterTest {
    @ParameterizedTest
    @EnumSource
    void everyRowOfARequestIsCounted(Signal signal) {
        OtlpGenerator generator = new OtlpGenerator("run", 1, 1_700_000_000_000_000_000L, 1_000);
        generator.write(signal, 0, 777);

        long rows = new OtlpRowCounter(signal, Optional.empty())
                .parse(new ByteArrayInputStream(generator.array(), generator.offset(), generator.length()));

        assertThat(rows).isEqualTo(777);
    }
}
