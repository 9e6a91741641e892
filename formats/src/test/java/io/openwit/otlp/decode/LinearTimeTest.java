package io.openwit.otlp.decode;

import static io.openwit.otlp.decode.OtlpReaderBadInputTest.concat;
import static io.openwit.otlp.decode.OtlpReaderBadInputTest.message;
import static io.openwit.otlp.decode.OtlpRequests.entry;
import static io.openwit.otlp.decode.OtlpRequests.log;
import static io.openwit.otlp.decode.OtlpRequests.logs;
import static io.openwit.otlp.decode.OtlpRequests.number;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.logs.v1.LogRecord;
import io.opentelemetry.proto.metrics.v1.NumberDataPoint;
import io.openwit.encoding.ByteSink;
import io.openwit.encoding.MalformedRequestException;
import io.openwit.loglines.NdjsonTranscoder;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.otlp.answer.RequestRowOutcomes;
import io.openwit.otlp.json.OtlpJsonTranscoder;
import io.openwit.rules.AttributeNormalisation;
import io.openwit.rules.AttributeNormalisation.KeyCase;
import io.openwit.rules.RedactionRules;
import io.openwit.rules.RowContentLimits;
import io.openwit.rules.RowRules;
import io.openwit.rules.redact.SensitiveKind;
import io.openwit.testing.BadInputCase;
import io.openwit.testing.Effort;
import java.io.ByteArrayOutputStream;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The decoding time is linear in the size of the input: sixteen times the input takes about sixteen times as long.
///
/// A quadratic algorithm would take 256 times as long, and the limit is between the two. The test measures the CPU time
/// of the thread and uses the best of several attempts, so other load on the machine has no influence.
class LinearTimeTest {
    private static final int SMALL = 6_250;
    private static final int TIMES = 16;
    private static final double BOUND = 64;
    private static final int ATTEMPTS = 10;
    private static final int WARM_UPS = 2;
    private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

    /// Below this time, clock and garbage collector have more influence than the input.
    private static final long NEGLIGIBLE_NANOS = 20_000_000;

    private static final RowContentLimits WIDE = new RowContentLimits(
            1_000_000, 1 << 28, true, Long.MAX_VALUE, Long.MAX_VALUE, 1L << 40, RowContentLimits.DEPTH);

    private interface Work {
        void run() throws Exception;
    }

    private static void assertLinear(IntFunction<Work> workOf) throws Exception {
        Work small = workOf.apply(SMALL);
        Work large = workOf.apply(TIMES * SMALL);
        long forSmall = Long.MAX_VALUE;
        long forLarge = Long.MAX_VALUE;
        // A cold run of the small input would be slow, and so would hide a quadratic time.
        for (int i = 0; i < WARM_UPS; i++) {
            small.run();
        }
        for (int i = 0; i < ATTEMPTS && !(i > 0 && linear(forSmall, forLarge)); i++) {
            forSmall = Math.min(forSmall, nanos(small));
            forLarge = Math.min(forLarge, nanos(large));
        }
        assertThat(linear(forSmall, forLarge))
                .as("%s ms, and %s ms for sixteen times as much", forSmall / 1e6, forLarge / 1e6)
                .isTrue();
    }

    private static boolean linear(long forSmall, long forLarge) {
        return forLarge < BOUND * forSmall || forLarge < NEGLIGIBLE_NANOS;
    }

    private static long nanos(Work work) throws Exception {
        long start = THREADS.getCurrentThreadCpuTime();
        work.run();
        return THREADS.getCurrentThreadCpuTime() - start;
    }

    private static Work reading(byte[] request) {
        return reading(Signal.LOGS, WIDE, request);
    }

    private static Work reading(Signal signal, RowContentLimits limits, byte[] request) {
        Reading reading = new Reading(signal, limits);
        return () -> {
            reading.columns.reset(TenantId.DEFAULT);
            try {
                reading.read(request);
            } catch (MalformedRequestException e) {
                // A refusal is a valid answer too. Only its time is measured.
            }
        };
    }

    private static Work transcoding(String json) {
        byte[] text = json.getBytes(UTF_8);
        OtlpJsonTranscoder transcoder = new OtlpJsonTranscoder();
        ByteSink sink = new ByteSink(1 << 26);
        return () -> {
            sink.clear();
            try {
                transcoder.toProtobuf(Signal.LOGS, text, 0, text.length, sink);
            } catch (MalformedRequestException e) {
                // A refusal is a valid answer here too.
            }
        };
    }

    private static Work readingLines(String lines) {
        return readingLines(lines, RowRules.NONE);
    }

    private static Work readingLines(String lines, RowRules rules) {
        byte[] text = lines.getBytes(UTF_8);
        NdjsonTranscoder transcoder = new NdjsonTranscoder();
        transcoder.rules(rules);
        ByteSink sink = new ByteSink(1 << 26);
        RequestRowOutcomes result = new RequestRowOutcomes();
        return () -> {
            sink.clear();
            result.clear();
            transcoder.toProtobuf(text, 0, text.length, sink, result);
        };
    }

    private static byte[] request(byte[] record) {
        return message(1, message(2, message(2, record)));
    }

    private static byte[] times(int count, IntFunction<byte[]> piece) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        for (int i = 0; i < count; i++) {
            out.writeBytes(piece.apply(i));
        }
        return out.toByteArray();
    }

    @Test
    void manyAttributesWithDifferentKeys() throws Exception {
        assertLinear(count -> reading(attributes(count, i -> "key " + i * 7919L % count)));
    }

    @BadInputCase("38")
    @Test
    void manyAttributesWithOneKey() throws Exception {
        assertLinear(count -> reading(attributes(count, i -> "k")));
    }

    /// Half of the keys equal the new names that the other half would get.
    @BadInputCase("38")
    @Test
    void manyAttributesWhoseKeysStandInTheWayOfTheirRenaming() throws Exception {
        assertLinear(count -> reading(attributes(count, i -> i % 2 == 0 ? "k" : "k#" + (i / 2 + 2))));
    }

    private static byte[] attributes(int count, IntFunction<String> key) {
        LogRecord.Builder record = log();
        for (int i = 0; i < count; i++) {
            record.addAttributes(entry(key.apply(i), number(i)));
        }
        return logs(record.build()).toByteArray();
    }

    @Test
    void aBodyInManyPieces() throws Exception {
        byte[] piece = message(5, message(5, message(1, number(1).toByteArray())));
        assertLinear(count -> reading(request(times(count, i -> piece))));
    }

    @BadInputCase("6")
    @Test
    void aBodyAndAnAttributeInManyPiecesThatTakeTurns() throws Exception {
        byte[] value = message(2, number(1).toByteArray());
        byte[] pieces = concat(
                message(5, message(5, message(1, number(1).toByteArray()))), message(6, concat(value, value)));
        assertLinear(count -> reading(request(times(count, i -> pieces))));
    }

    @Test
    void aResourceInManyPieces() throws Exception {
        byte[] piece = message(1, message(1, entry("a", "b").toByteArray()));
        byte[] row = message(2, message(2, log().build().toByteArray()));
        assertLinear(count -> reading(message(1, concat(times(count, i -> piece), row))));
    }

    /// Each scope is stored with the resource that all of them share.
    @Test
    void aLongResourceWithManyScopes() throws Exception {
        byte[] scope = message(2, message(2, log().build().toByteArray()));
        assertLinear(count -> {
            byte[] url = new byte[count * 8];
            Arrays.fill(url, (byte) 'u');
            return reading(message(1, concat(times(count, i -> scope), message(3, url))));
        });
    }

    /// A block of points is stored with the name that all of them share. Here the name must also be repaired.
    @Test
    void aLongNameWithManyPoints() throws Exception {
        byte[] point = message(1, NumberDataPoint.newBuilder()
                .setTimeUnixNano(OtlpRequests.TIME)
                .setAsInt(1)
                .build()
                .toByteArray());
        RowContentLimits ofShortTexts = new RowContentLimits(
                128, 1 << 16, true, Long.MAX_VALUE, Long.MAX_VALUE, 1L << 40, RowContentLimits.DEPTH);
        assertLinear(count -> {
            byte[] name = new byte[count * 8];
            Arrays.fill(name, (byte) 'n');
            name[name.length - 1] = (byte) 0xff;
            return reading(
                    Signal.METRICS,
                    ofShortTexts,
                    message(1, message(2, message(2, concat(message(1, name), message(5, times(count, i -> point)))))));
        });
    }

    /// Each point is stored with the metadata of its metric, up to a limit.
    @Test
    void metadataOfAMetricWithManyPoints() throws Exception {
        byte[] entry = message(12, entry("a", "b").toByteArray());
        byte[] point = message(1, NumberDataPoint.newBuilder()
                .setTimeUnixNano(OtlpRequests.TIME)
                .setAsInt(1)
                .build()
                .toByteArray());
        RowContentLimits ofFew = new RowContentLimits(
                10, 1 << 28, true, Long.MAX_VALUE, Long.MAX_VALUE, 1L << 40, RowContentLimits.DEPTH);
        assertLinear(count -> reading(
                Signal.METRICS,
                ofFew,
                message(1, message(2, message(2, concat(
                        times(count, i -> entry), message(5, times(count / 10, i -> point))))))));
    }

    @Test
    void manyScopesWithoutRows() throws Exception {
        byte[] scope = message(2, message(1, message(1, "scope".getBytes(UTF_8))));
        assertLinear(count -> reading(message(1, times(count, i -> scope))));
    }

    @BadInputCase("26")
    @Test
    void manyDigits() throws Exception {
        for (String number : new String[] {"%s", "0.%s", "1e%s", "\"%s\"", "\"0.%s\"", "1e-%s"}) {
            assertLinear(count -> transcoding("{\"resourceLogs\":[{\"scopeLogs\":[{\"logRecords\":[{\"timeUnixNano\":"
                    + number.formatted("7".repeat(40 * count)) + "}]}]}]}"));
        }
    }

    @Test
    void manyNumbersAsLongAsTheyMayBe() throws Exception {
        String record = "{\"body\":{\"doubleValue\":0." + "7".repeat(900) + "}}";
        assertLinear(count -> transcoding("{\"resourceLogs\":[{\"scopeLogs\":[{\"logRecords\":["
                + (record + ",").repeat(count / 50) + record + "]}]}]}"));
    }

    @Test
    void manyUnknownNames() throws Exception {
        assertLinear(count -> {
            StringBuilder json = new StringBuilder("{");
            for (int i = 0; i < count; i++) {
                json.append("\"n").append(i % 1000).append(i % 1000 == 999 ? "\":{}},{" : "\":{},");
            }
            return transcoding("{\"resourceLogs\":[" + json + "\"x\":0}]}");
        });
    }

    /// The value of an attribute is moved if its length needs more bytes than expected. Nested values must not be moved
    /// again.
    @Test
    void longStringsInsideDeepValues() throws Exception {
        String open = "{\"arrayValue\":{\"values\":[".repeat(63);
        String close = "]}}".repeat(63);
        assertLinear(count -> transcoding("{\"resourceLogs\":[{\"scopeLogs\":[{\"logRecords\":[{\"body\":" + open
                + "{\"stringValue\":\"" + "a".repeat(40 * count) + "\"}" + close + "}]}]}]}"));
    }

    @Test
    void manyEscapes() throws Exception {
        assertLinear(count -> transcoding("{\"resourceLogs\":[{\"schemaUrl\":\"" + "\\u00e9".repeat(count) + "\"}]}"));
    }

    /// A line that was cut off may continue on the next line, so each of them could be read to the end.
    @Test
    @Tag(Effort.WIDE)
    void manyLinesThatAreCutOff() throws Exception {
        for (String line : List.of(
                "{\"a\":[{},\n", "{\"a\":\n", "{\"a\":[\n{}]\n", "{\"resourceLogs\":[{},\n", "[{\"a\":[1,\n")) {
            assertLinear(count -> readingLines(line.repeat(count / Effort.of(4, 1))));
        }
        assertLinear(count -> readingLines("{\"a\":[\n".repeat(60) + "{\"b\":[\n{}]},\n".repeat(count)));
    }

    @Test
    void manyObjectsOnOneLine() throws Exception {
        for (String object : List.of("{\"a\":1},", "{\"a\":1}", "[{},", "[ ", "1,", "[1,", "{\"a\":{}} x,")) {
            assertLinear(count -> readingLines(object.repeat(count)));
        }
    }

    /// The rules look for the keys of their paths between the quotes of each text that `redact` hides.
    @ParameterizedTest
    @ValueSource(strings = {"\\", "\\\"", "\""})
    void aWrappedLineWithAnAddressAndManyBackslashesOrQuotes(String unit) throws Exception {
        AttributeNormalisation hiding =
                new AttributeNormalisation(List.of("user.card"), List.of(), Map.of(), KeyCase.KEEP, true)
                        .with(Optional.empty(), RedactionRules.of(Set.of(SensitiveKind.EMAIL)));
        RowRules rules = new RowRules(Optional.empty(), false, hiding).forLines();

        assertLinear(count -> {
            String line = "{\"message\":" + quoted("ann@example.com " + unit.repeat(count / 8) + " end") + '}';
            return readingLines("{\"log\":" + quoted(line) + '}', rules);
        });
    }

    private static String quoted(String text) {
        return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
    }

    /// The members of some objects are also looked for fields of the record.
    @Test
    void oneLineWithManyMembers() throws Exception {
        for (String member : List.of(
                "\"time\":\"1\",", "\"level\":\"x\",", "\"log\":{\"level\":{}},",
                "\"record\":{\"level\":{\"name\":\"x\"}},")) {
            assertLinear(count -> readingLines('{' + member.repeat(count / 2) + "\"a\":1}"));
        }
        assertLinear(
                count -> readingLines("{\"record\":" + "{\"level\":".repeat(60) + '"' + "x".repeat(10 * count) + '"'
                        + "}".repeat(61)));
    }
}
