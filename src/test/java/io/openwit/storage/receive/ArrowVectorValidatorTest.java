package io.openwit.storage.receive;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.HexFormat;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.VarCharVector;
import org.apache.arrow.vector.dictionary.DictionaryProvider.MapDictionaryProvider;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ArrowVectorValidatorTest {
    /// The check reads a text in pieces of 4,096 bytes.
    private static final int[] POSITIONS = {0, 1, 4092, 4093, 4094, 4095, 4096, 4097};

    @ParameterizedTest
    @ValueSource(strings = {"c3a4", "e282ac", "f09f9880", "f48fbfbf61"})
    void characterIsAcceptedAtAnyPosition(String hex) {
        for (int at : POSITIONS) {
            assertThatCode(() -> check(at, hex)).doesNotThrowAnyException();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"80", "c080", "eda080", "f4908080", "f09f98", "e28261"})
    void malformedSequenceIsRefusedWithItsPosition(String hex) {
        for (int at : POSITIONS) {
            assertThatThrownBy(() -> check(at, hex)).hasMessageContaining("is not UTF-8 at byte " + at);
        }
    }

    private static void check(int lettersBefore, String hex) throws Exception {
        try (RootAllocator allocator = new RootAllocator();
                VarCharVector text = new VarCharVector("body", allocator)) {
            text.allocateNew();
            text.setSafe(0, HexFormat.of().parseHex("61".repeat(lettersBefore) + hex));
            text.setValueCount(1);
            new ArrowVectorValidator(new MapDictionaryProvider()).check(text, 1);
        }
    }
}
