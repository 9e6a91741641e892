package io.openwit.otlp.generate;

import static io.openwit.otlp.generate.GeneratedTexts.utf8;

import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;

/// Writes requests of remote write as Prometheus does: target after target, and one sample for each series.
public final class RemoteWriteRequestWriter {
    private static final int SERIES_PER_TARGET = 500;
    private static final int SERIES_PER_METRIC = 10;
    private static final int MAX_BYTES = 1 << 20;
    private static final int COUNTER = 1;

    private RemoteWriteRequestWriter() {}

    /// 1.0 is `series = 1 { labels = 1, samples = 2 { value = 1, time = 2 } }`. 2.0 is `symbols = 4, series = 5
    /// { references = 1, samples = 2, metadata = 5 { type = 1 } }`.
    public static byte[] encode(LoadRequestFormat format, int firstSeries, Instant time) {
        boolean hasSymbols = format == LoadRequestFormat.REMOTE_WRITE_2;
        SequencedMap<String, Integer> symbols = new LinkedHashMap<>(hasSymbols ? Map.of("", 0) : Map.of());
        ReverseProtobufWriter out = new ReverseProtobufWriter(MAX_BYTES);
        for (int series = firstSeries; series < firstSeries + format.rowsPerRequest(); series++) {
            int seriesMark = out.mark();
            if (hasSymbols) {
                out.number(1, COUNTER);
                out.nested(5, seriesMark);
            }
            int sampleMark = out.mark();
            out.number(2, time.toEpochMilli());
            out.real(1, (double) (RowRandom.mix(series) >>> 44));
            out.nested(2, sampleMark);
            List<String> texts = labels(series).reversed();
            if (hasSymbols) {
                int referencesMark = out.mark();
                texts.forEach(text -> out.varint(symbols.computeIfAbsent(text, _ -> symbols.size())));
                out.nested(1, referencesMark);
            } else {
                for (int i = 0; i < texts.size(); i += 2) {
                    GeneratedAttributeWriter.label(out, 1, texts.get(i + 1), texts.get(i));
                }
            }
            out.nested(hasSymbols ? 5 : 1, seriesMark);
        }
        symbols.reversed().keySet().forEach(symbol -> out.string(4, utf8(symbol)));
        return out.copy();
    }

    /// The bytes in which a request has the time of a sample.
    public static byte[] encodeTime(Instant time) {
        ReverseProtobufWriter millis = new ReverseProtobufWriter(Long.BYTES);
        millis.varint(time.toEpochMilli());
        return millis.copy();
    }

    /// Ten names with their values, sorted by name.
    private static List<String> labels(int series) {
        int target = series / SERIES_PER_TARGET;
        int metric = series % SERIES_PER_TARGET / SERIES_PER_METRIC;
        String job = "checkout-" + target % 8;
        return List.of("__name__", "shop_handler_" + metric + "_requests_total", "cluster", "production-eu-west-1",
                "code", series % 3 == 0 ? "500" : "200", "container", job, "instance", "10.4.0." + target + ":8080",
                "job", job, "method", series % 2 == 0 ? "GET" : "POST", "namespace", "shop",
                "pod", job + "-" + Long.toHexString(RowRandom.mix(~target)), "route", "/api/v1/orders/" + series % 37);
    }
}
