package io.openwit.otlp.decode;

import static io.openwit.otlp.decode.OtlpRequests.TIME;
import static io.openwit.otlp.decode.OtlpRequests.log;
import static io.openwit.otlp.decode.OtlpRequests.logs;
import static io.openwit.otlp.decode.OtlpRequests.metrics;
import static io.openwit.otlp.decode.OtlpRequests.span;
import static io.openwit.otlp.decode.OtlpRequests.traces;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.opentelemetry.proto.metrics.v1.Gauge;
import io.opentelemetry.proto.metrics.v1.Metric;
import io.opentelemetry.proto.metrics.v1.NumberDataPoint;
import io.openwit.encoding.MalformedRequestException;
import io.openwit.model.RetentionDays;
import io.openwit.model.Signal;
import io.openwit.otlp.answer.CorrectionReason;
import io.openwit.otlp.answer.RejectReason;
import io.openwit.otlp.answer.RequestRowOutcomes;
import io.openwit.rules.RowContentLimits;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Rows at a port whose storage keeps seven days.
class RetentionLimitTest {
    private static final long DAY = 86_400_000_000_000L;
    private static final long OLD = TIME - 40 * DAY;

    /// Milliseconds in a field for nanoseconds: a time in 1970.
    private static final long ABSURD = TIME / 1_000_000;

    private static final RowContentLimits WEEK = RowContentLimits.DEFAULT.withRetention(new RetentionDays(7, Map.of()));

    @ParameterizedTest
    @EnumSource(Signal.class)
    void aRowOlderThanTheRetentionIsRejectedWhateverItsOtherTimeSays(Signal signal) throws Exception {
        for (long other : new long[] {TIME, OLD, 0, ABSURD}) {
            RequestRowOutcomes result = read(signal, OLD, other).result;

            assertThat(result.rows()).isZero();
            assertThat(result.rejected(RejectReason.OLDER_THAN_RETENTION)).isEqualTo(1);
            assertThat(result.notice(false))
                    .isEqualTo("time is older than the retention of 7 days (storage_node.retention.days): "
                            + Instant.EPOCH.plusNanos(OLD));
        }
    }

    @ParameterizedTest
    @EnumSource(Signal.class)
    void aTimeOutOfRangeIsNamedWithTheKeyOfItsLimit(Signal signal) throws Exception {
        long early = TIME + 30 * DAY;

        assertThat(read(signal, 1_500_000_000, 0).result.notice(false))
                .endsWith(": 1970-01-01T00:00:01.500Z is earlier than validation.time.max_past allows");
        assertThat(read(signal, early, 0).result.notice(false))
                .endsWith(Instant.EPOCH.plusNanos(early) + " is later than validation.time.max_future allows");
        assertThat(read(signal, -1, 0).result.notice(false))
                .endsWith(": 2554-07-21T23:34:33.709551615Z is after the year 2262");
    }

    @ParameterizedTest
    @EnumSource(Signal.class)
    void theRetentionEndsExactlySevenDaysBeforeTheArrival(Signal signal) throws Exception {
        assertThat(read(signal, Reading.ARRIVAL - 7 * DAY, TIME).result.rows()).isEqualTo(1);
        assertThat(read(signal, Reading.ARRIVAL - 7 * DAY - 1, TIME).result.rows()).isZero();
    }

    /// A counter of a process that has run for weeks has such a start.
    @ParameterizedTest
    @EnumSource(Signal.class)
    void anOldTimeThatDoesNotPlaceTheRowIsStoredAsSent(Signal signal) throws Exception {
        Reading reading = read(signal, TIME, OLD);

        assertThat(reading.result.notice(false)).isEmpty();
        assertThat(reading.rows()).hasSize(1).isEqualTo(new Reading(signal).read(request(signal, TIME, OLD)).rows());
    }

    @ParameterizedTest
    @EnumSource(names = {"LOGS", "TRACES"})
    void theOtherTimeReplacesOneThatIsAbsurdAndIsJudgedInItsPlace(Signal signal) throws Exception {
        for (long absurd : new long[] {ABSURD, TIME + 30 * DAY, -1}) {
            assertThat(read(signal, absurd, TIME).result.corrected(CorrectionReason.TIME_OUT_OF_RANGE)).isEqualTo(1);
            assertThat(read(signal, absurd, OLD).result.rejected(RejectReason.OLDER_THAN_RETENTION)).isEqualTo(1);
            assertThat(read(signal, absurd, 0).result.rejected(RejectReason.TIME_OUT_OF_RANGE)).isEqualTo(1);
        }
        assertThat(read(signal, 0, OLD).result.rejected(RejectReason.OLDER_THAN_RETENTION)).isEqualTo(1);
        assertThat(read(signal, 0, 0).result.rows()).as("a row without a time is as old as its arrival").isEqualTo(1);
    }

    @Test
    void aLogThatIsNotImportedIsRejectedForItsAgeButNotForAnAbsurdTime() throws Exception {
        Reading reading = new Reading(Signal.LOGS, WEEK)
                .read(request(Signal.LOGS, OLD, 0))
                .read(request(Signal.LOGS, ABSURD, 0));

        assertThat(reading.result.rejected(RejectReason.OLDER_THAN_RETENTION)).isEqualTo(1);
        assertThat(reading.row()).containsEntry("observed_time", Reading.ARRIVAL);
    }

    @Test
    void aNodeThatDoubtsItsClockRejectsNoRowForItsAge() throws Exception {
        Reading reading = new Reading(Signal.LOGS, WEEK);
        reading.acceptAllTimes();

        assertThat(reading.read(request(Signal.LOGS, OLD, TIME)).result.rows()).isEqualTo(1);
    }

    @Test
    void eachSignalIsJudgedByItsOwnDays() throws Exception {
        RowContentLimits limits = RowContentLimits.DEFAULT.withRetention(
                new RetentionDays(60, Map.of(), Map.of(Signal.TRACES, 7), Map.of()));

        assertThat(new Reading(Signal.METRICS, limits).read(request(Signal.METRICS, OLD, 0)).result.rows()).isOne();
        assertThat(new Reading(Signal.TRACES, limits).read(request(Signal.TRACES, OLD, OLD)).result.notice(false))
                .startsWith("time is older than the retention of 7 days (storage_node.retention.signals.traces.days)");
    }

    @Test
    void narrowerLimitsKeepTheRetention() {
        assertThat(WEEK.halved().withFewSharedAttributes().withPartBytes(1).retention()).isEqualTo(WEEK.retention());
    }

    /// Reads as for `import`, whose logs follow the same rules as spans and points.
    private static Reading read(Signal signal, long time, long other) throws MalformedRequestException {
        return new Reading(signal, WEEK).asImport().read(request(signal, time, other));
    }

    /// @param time the time of a log or a point, or the start of a span
    /// @param other the observed time of a log, the start of a point, or the end of a span
    private static Message request(Signal signal, long time, long other) {
        return switch (signal) {
            case LOGS -> logs(log().setTimeUnixNano(time).setObservedTimeUnixNano(other).build());
            case TRACES -> traces(span().setStartTimeUnixNano(time).setEndTimeUnixNano(other).build());
            case METRICS -> metrics(Metric.newBuilder()
                    .setName("m")
                    .setGauge(Gauge.newBuilder().addDataPoints(
                            NumberDataPoint.newBuilder().setTimeUnixNano(time).setStartTimeUnixNano(other).setAsInt(1)))
                    .build());
        };
    }
}
