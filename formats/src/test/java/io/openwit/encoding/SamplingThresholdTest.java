package io.openwit.encoding;

import static io.openwit.encoding.SamplingThreshold.NONE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.columnar.bytes.Bytes;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SamplingThresholdTest {
    private static final long QUARTER = 0xC0_0000_0000_0000L;

    /// The counts are those of the specification's table.
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ot=th:0                             | 1
            ot=th:8                             | 2
            ot=th:e666                          | 9.99938968568813
            ot=th:fd70a                         | 99.99771123402633
            ot=th:ffffffffffffff                | 72057594037927936
            a=b , ot=p:8;th:c;x:y , c=d         | 4
            not=th:8,ot=rv:d29d6a7215ced0;th:c  | 4
            """)
    void aThresholdSaysHowManySpansOneStandsFor(String state, double count) {
        assertThat(SamplingThreshold.adjustedCount(threshold(state))).isEqualTo(count);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "ot", "ot=", "ot=th", "ot=th:", "ot=th:g", "ot=th:8g8", "ot=th:-8", "ot=th:é",
        "ot=th:800000000000000", "ot=path:8", "not=th:8", "a@ot=th:8", "a=ot=th:8", "ot=p:8,a=b;th:8"})
    void aMissingOrInvalidThresholdCountsOnce(String state) {
        assertThat(threshold(state)).isEqualTo(NONE);
        assertThat(SamplingThreshold.adjustedCount(NONE)).isOne();
    }

    @Test
    void anExplicitRandomnessHasAllFourteenDigits() {
        assertThat(randomness("ot=th:8;rv:0e6d1a75832a2f")).isEqualTo(0x0e6d1a75832a2fL);
        assertThat(randomness("ot=th:8;rv:6e6d")).isEqualTo(NONE);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ''                                  | ot=th:c
            ot=th:8                             | ot=th:c
            ot=th:invalid;th:4                  | ot=th:c
            a=b                                 | ot=th:c,a=b
            a=b c ,, ot=p:8;th:8;x:y , d=th:8   | ot=p:8;x:y;th:c,a=b c,d=th:8
            ot=th:8;rv:d29d6a7215ced0           | ot=rv:d29d6a7215ced0;th:c
            """)
    void aNewThresholdLeavesTheRestOfTheTracestate(String state, String expected) {
        assertThat(written(state, QUARTER, NONE)).isEqualTo(expected);
    }

    @Test
    void leadingZerosAreWrittenAndOnlyAThresholdLosesItsTrailingOnes() {
        assertThat(written("", 0, NONE)).isEqualTo("ot=th:0");
        assertThat(written("ot=rv:x", 1L << 48, 1L << 48)).isEqualTo("ot=rv:01000000000000;th:01");
    }

    @Test
    void aTracestateStaysWithinItsLimitsAndKeepsNoFalseThreshold() {
        String members = IntStream.range(0, 31).mapToObj(i -> "k" + i + "=v").collect(Collectors.joining(","));
        String full = "ot=x:" + "y".repeat(249);

        assertThat(written(members + ",last=v", QUARTER, NONE)).isEqualTo("ot=th:c," + members);
        assertThat(written(full + ";th:8", QUARTER, NONE)).isEqualTo(full + ";th:c");
        assertThat(written(full + ";th:8,a=b", QUARTER + 1, NONE)).isEqualTo(full + ",a=b");
    }

    @Test
    void theWrittenThresholdIsReadWhateverTheTracestateWas() {
        List<String> parts = List.of("ot=", "th:", "rv:", ",", ";", " ", "8", "d29d6a7215ced0", "a=", "é");
        Random random = new Random(1);
        for (int i = 0; i < 5_000; i++) {
            String state = random.ints(random.nextInt(9), 0, parts.size()).mapToObj(parts::get)
                    .collect(Collectors.joining());
            long threshold = random.nextLong(SamplingThreshold.RANDOM_VALUES);

            assertThat(threshold(written(state, threshold, NONE))).as(state).isEqualTo(threshold);
        }
    }

    @Test
    void theOwnMemberIsReplacedAndCountsAmongThe32() {
        String state = "openwit=th:8" + ",a=b".repeat(31);
        Bytes out = new Bytes(0);

        SamplingThreshold.write(amongOthers(state), 1, end(state), 0xEL << 52, NONE, 0xCL << 52, out);

        assertThat(new String(out.array(), 0, out.size(), UTF_8)).isEqualTo("ot=th:e,openwit=th:c" + ",a=b".repeat(30));
    }

    /// Other texts stand around a tracestate in its column.
    private static byte[] amongOthers(String state) {
        return ("n" + state + "8;th:4").getBytes(UTF_8);
    }

    private static int end(String state) {
        return 1 + state.getBytes(UTF_8).length;
    }

    private static long threshold(String state) {
        return SamplingThreshold.of(amongOthers(state), 1, end(state));
    }

    private static long randomness(String state) {
        return SamplingThreshold.randomnessOf(amongOthers(state), 1, end(state));
    }

    private static String written(String state, long threshold, long randomness) {
        Bytes out = new Bytes(0);
        SamplingThreshold.write(amongOthers(state), 1, end(state), threshold, randomness, NONE, out);
        return new String(out.array(), 0, out.size(), UTF_8);
    }
}
