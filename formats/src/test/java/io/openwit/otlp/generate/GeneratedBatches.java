package io.openwit.otlp.generate;

import io.openwit.encoding.MalformedRequestException;
import io.openwit.model.Batch;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.otlp.decode.Reading;
import java.util.Arrays;

/// Batches of the default tenant with the rows of [OtlpGenerator].
public final class GeneratedBatches {
    private GeneratedBatches() {}

    /// @param rows of each request
    public static Batch ofRequests(Signal signal, int requests, int rows) {
        OtlpGenerator generator = new OtlpGenerator("bench", 7, Reading.ARRIVAL - 1_000_000_000L, 1_000);
        Reading reading = new Reading(signal);
        reading.columns.reset(TenantId.DEFAULT);
        for (int i = 0; i < requests; i++) {
            generator.write(signal, (long) i * rows, rows);
            int from = generator.offset();
            try {
                reading.read(Arrays.copyOfRange(generator.array(), from, from + generator.length()));
            } catch (MalformedRequestException e) {
                throw new AssertionError(e);
            }
        }
        return reading.seal();
    }
}
