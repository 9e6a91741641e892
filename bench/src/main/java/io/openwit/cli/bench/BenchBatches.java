package io.openwit.cli.bench;

import io.openwit.cli.load.LoadRequestTemplate;
import io.openwit.columnar.BatchSealer;
import io.openwit.columnar.OpenBatchColumns;
import io.openwit.columnar.OpenBatchProvider;
import io.openwit.columnar.SingleBatchProvider;
import io.openwit.columnar.bytes.Bytes;
import io.openwit.encoding.MalformedRequestException;
import io.openwit.loglines.LogBodyFieldParser;
import io.openwit.model.Batch;
import io.openwit.model.BatchHeader;
import io.openwit.model.FingerprintKey;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.otlp.answer.RequestRowOutcomes;
import io.openwit.otlp.decode.OtlpReader;
import io.openwit.otlp.generate.LoadRequestFormat;
import io.openwit.otlp.generate.OtlpGenerator;
import io.openwit.rules.RequestArrival;
import io.openwit.rules.RequestContext;
import io.openwit.rules.RowContentLimits;
import io.openwit.rules.RowRules;
import io.openwit.rules.SeenAttributeKeys;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;

/// Batches for benchmarks, with the rows of generated requests, or with random bytes. The WAL treats both alike.
public final class BenchBatches {
    /// The arrival time of all requests, in 2026. Rows have times shortly before it.
    static final long ARRIVAL = 1_790_000_000_000_000_000L;

    private static final FingerprintKey KEY = new FingerprintKey(0x6f70656e77697431L, 0x62656e63686d6172L);
    private static final long NANOS_PER_ROW = 1_000;

    private BenchBatches() {}

    /// Decodes requests into one batch after another, on one thread.
    static final class Decoder {
        /// Counts the attributes, as in a gateway.
        final SeenAttributeKeys seen = new SeenAttributeKeys(new AtomicInteger(SeenAttributeKeys.MAX_KEYS));

        private final Signal signal;
        private final OtlpReader reader =
                new OtlpReader(RowContentLimits.DEFAULT, KEY, new LogBodyFieldParser(), () -> {});
        private final RequestContext context;
        private final RequestRowOutcomes result = new RequestRowOutcomes();
        private final BatchSealer sealer = new BatchSealer();
        private final OpenBatchColumns columns;
        private final OpenBatchProvider target;

        Decoder(Signal signal, RowRules rules) {
            this.signal = signal;
            context = RequestContext.of(TenantId.DEFAULT, RequestArrival.at(ARRIVAL), rules, seen);
            columns = OpenBatchColumns.of(signal);
            target = new SingleBatchProvider(columns);
        }

        /// Begins a batch with these requests, each followed by [Bytes#SLACK] unused bytes.
        void read(byte[][] requests) {
            begin();
            for (byte[] request : requests) {
                add(request, request.length - Bytes.SLACK);
            }
        }

        /// Begins an empty batch.
        void begin() {
            columns.reset(TenantId.DEFAULT);
        }

        void add(byte[] request, int length) {
            columns.beginPart();
            try {
                reader.read(signal, request, 0, length, context, target, result);
            } catch (MalformedRequestException e) {
                throw new IllegalStateException("a request of the generator cannot be read: " + e.getMessage(), e);
            }
            reader.countAttributes();
            reader.publishCounts();
            columns.endPart();
        }

        Batch seal() {
            return columns.seal(sealer);
        }

        /// Number of rows that the rules have rejected.
        long rejected() {
            return result.rejected();
        }
    }

    /// OTLP requests, each followed by [Bytes#SLACK] unused bytes.
    static byte[][] requests(Signal signal, int requests, int rows) {
        OtlpGenerator generator = new OtlpGenerator("bench", 7, ARRIVAL - 1_000_000_000L, NANOS_PER_ROW);
        byte[][] all = new byte[requests][];
        for (int i = 0; i < requests; i++) {
            generator.write(signal, (long) i * rows, rows);
            int from = generator.offset();
            all[i] = Arrays.copyOfRange(generator.array(), from, from + generator.length() + Bytes.SLACK);
        }
        return all;
    }

    /// A request of the load generator with 1,000 rows, followed by [Bytes#SLACK] unused bytes.
    static byte[] requestOf(LoadRequestFormat format, int number) {
        try {
            byte[] body = new LoadRequestTemplate(format, number, Instant.EPOCH.plusNanos(ARRIVAL)).copy(0);
            return Arrays.copyOf(body, body.length + Bytes.SLACK);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public static Batch ofRequests(Signal signal, int requests, int rows) {
        Decoder decoder = new Decoder(signal, RowRules.NONE);
        decoder.read(requests(signal, requests, rows));
        return decoder.seal();
    }

    /// A batch of one request whose header and rows take `bytes` together.
    static Batch ofNoise(int rows, int bytes) {
        BatchHeader.Writer header = new BatchHeader.Writer(Signal.LOGS, TenantId.DEFAULT, rows, 1, List.of());
        header.sourceBytes(bytes).times(ARRIVAL, ARRIVAL);
        SplittableRandom random = new SplittableRandom(bytes);
        for (int row = 0; row < rows; row++) {
            header.row(random.nextLong(), random.nextLong(), true);
        }
        header.part(random.nextLong(), random.nextLong(), rows, true);
        BatchHeader finished = header.finish();
        byte[] noise = new byte[bytes - finished.encodedBytes()];
        random.nextBytes(noise);
        return new Batch(finished, ByteBuffer.wrap(noise));
    }

    /// A copy of a batch with new fingerprints, so that no dedup window knows its rows.
    ///
    /// @param salt different for each copy
    public static Batch anew(Batch like, long salt, TenantId tenant) {
        BatchHeader of = like.header();
        BatchHeader.Writer header = new BatchHeader.Writer(of.signal(), tenant, of.rows(), of.parts(), of.sources());
        header.sourceBytes(of.sourceBytes()).times(of.minTime(), of.maxTime());
        long change = (salt + 1) * 0x9E3779B97F4A7C15L;
        for (int row = 0; row < of.rows(); row++) {
            header.row(of.fingerprintHigh(row) ^ change, of.fingerprintLow(row) + change, of.matchesAlone(row));
        }
        for (int part = 0; part < of.parts(); part++) {
            header.part(of.partHigh(part) ^ change, of.partLow(part) + change, of.partRows(part), of.partMatches(part));
        }
        return new Batch(header.finish(), like.rows());
    }
}
