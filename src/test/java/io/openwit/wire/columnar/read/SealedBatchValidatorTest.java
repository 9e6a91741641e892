package io.openwit.wire.columnar.read;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.HexFormat;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SealedBatchValidatorTest {
    /// The check reads a text in pieces of 4,096 bytes.
    private static final int[] POSITIONS = {0, 1, 4092, 4093, 4094, 4095, 4096, 4097};

    @ParameterizedTest
    @ValueSource(strings = {"c3a4", "e282ac", "f09f9880", "f48fbfbf61"})
    void characterIsAcceptedAtAnyPosition(String hex) {
        for (int at : POSITIONS) {
            assertThat(firstMalformed(at, hex)).isEqualTo(-1);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"80", "c080", "eda080", "f4908080", "f09f98", "e28261"})
    void malformedSequenceIsRefusedWithItsPosition(String hex) {
        for (int at : POSITIONS) {
            assertThat(firstMalformed(at, hex)).isEqualTo(at);
        }
    }

    private static int firstMalformed(int lettersBefore, String hex) {
        byte[] text = HexFormat.of().parseHex("61".repeat(lettersBefore) + hex);
        return SealedBatchValidator.firstMalformed(ByteBuffer.wrap(text));
    }
}
