package io.openwit.admin.console.flow;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.opentelemetry.api.OpenTelemetry;
import io.openwit.admin.AdminCaller;
import io.openwit.admin.AdminRequest;
import io.openwit.admin.AdminRoute;
import io.openwit.admin.NodeReadiness;
import io.openwit.admin.PageFields;
import io.openwit.admin.console.flow.FlowHistory.Excerpt;
import io.openwit.admin.console.flow.FlowHistory.SeriesId;
import io.openwit.base.job.Job;
import io.openwit.base.keys.Config;
import io.openwit.base.keys.ConfigException;
import io.openwit.base.model.MemberState;
import io.openwit.base.model.Outcome;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.base.telemetry.Alarm;
import io.openwit.base.telemetry.Metrics;
import io.openwit.base.telemetry.Telemetry;
import io.openwit.config.ConfigOverrides;
import io.openwit.config.ConfigReader;
import io.openwit.feature.output.OutputService;
import io.openwit.gateway.limits.Quota;
import io.openwit.handoff.service.StorageHandoffService;
import io.openwit.wal.ManualClocks;
import io.openwit.wal.follower.FollowerDescription;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/// What the pages make of the metrics, with a clock of the test.
class FlowSamplerTest {
    private static final TenantId ACME = new TenantId("acme");
    private static final TenantId OTHER = new TenantId("globex");
    private static final FollowerDescription HANDOFF = StorageHandoffService.part("handoff", "grpc://s1:9401");

    private final ManualClocks clocks = new ManualClocks();
    private final Telemetry telemetry = new Telemetry(clocks, OpenTelemetry.noop());
    private final Metrics metrics = telemetry.metrics();
    private final FlowSampler watch = new FlowSampler(
            new PipelineStages(
                    true, Optional.empty(), () -> List.of(HANDOFF), false,
                    () -> Map.of(ACME, new Quota(Quota.UNLIMITED, 500, 2, 7)), _ -> 3),
            () -> MemberState.READY, clocks, telemetry);
    private final Job sampling = watch.job(() -> {});
    private final FlowPage flow;

    FlowSamplerTest() throws ConfigException {
        ConfigOverrides overrides = new ConfigOverrides(List.of(), Optional.empty(), Optional.empty());
        Config config = ConfigReader.read(Optional.empty(), overrides, _ -> null, _ -> List.of());
        flow = new FlowPage(watch, config, Instant.EPOCH, false, List.of(), () -> new NodeReadiness(
                true, "ready", Optional.empty(), "n1", "gateway", Map.of("http", "0.0.0.0:4318"), true, List.of()),
                _ -> Optional.empty());
    }

    private void accept(TenantId tenant, int rows) {
        metrics.balances.account(tenant).received(Signal.LOGS, "http", rows);
        metrics.balances.account(tenant).accepted(Signal.LOGS, "http", rows, new Outcome.Accepted(rows, 0, 0, ""));
    }

    private void seconds(int seconds, Runnable each) {
        for (int second = 0; second < seconds; second++) {
            each.run();
            clocks.passSeconds(1);
            sampling.step();
        }
    }

    private static Map<String, Object> ask(AdminRoute page, TenantId tenant) throws Exception {
        AdminCaller viewer = new AdminCaller(Optional.ofNullable(tenant));
        return PageFields.of(page.answer(new AdminRequest(viewer, "", Map.of(), "", "[::1]", "")));
    }

    @Test
    void aGatewayThatKeepsRefusingRequestsRaisesAnAlarm() {
        seconds(2, () -> accept(ACME, 1));
        seconds(1, () -> metrics.requestRefused("http", OTHER, "overload"));
        seconds(20, () -> assertThat(telemetry.alarms().standing()).as("after a short burst").isEmpty());

        seconds(12, () -> metrics.requestRefused("http", OTHER, "overload"));
        assertThat(telemetry.alarms().standing().get("clients-throttled")).contains("the gateway's buffer");

        seconds(20, () -> accept(ACME, 1));
        assertThat(telemetry.alarms().standing()).isEmpty();
    }

    @Test
    void theSummaryForOtherMembersNamesNoTenant() throws Exception {
        seconds(12, () -> {
            accept(ACME, 1);
            accept(OTHER, 900);
            metrics.requestRefused("http", OTHER, "overload");
        });

        assertThat(ask(flow, null).get("verdict").toString()).contains("globex");
        assertThat(watch.summary(List.of()).toString()).contains("throttled").doesNotContain("globex", "acme");
    }

    @Test
    void anOutputHasTheRateOfTheRowsThatItSends() {
        FollowerDescription output = OutputService.part("vendor", "http://vendor", true);
        FlowFiguresReader reader = new FlowFiguresReader(
                new PipelineStages(false, Optional.empty(), () -> List.of(output), false, Map::of, _ -> 0), telemetry);
        reader.read(0, MemberState.READY);
        metrics.followerRows.labelValues(output.name()).inc(300);
        metrics.outputRows.labelValues("vendor", "logs", "sent").inc(60);
        metrics.outputRows.labelValues("vendor", "traces", "sent").inc(40);
        metrics.outputRows.labelValues("vendor", "logs", "left_out").inc(200);

        FlowFigures.FollowerFlow flow = reader.read(1_000_000_000L, MemberState.READY).followers().getFirst();

        assertThat(flow.rowsPerSecond()).isEqualTo(300);
        assertThat(flow.output().orElseThrow().sentPerSecond()).isEqualTo(100);
    }

    @Test
    void aTenantSeesItsOwnFiguresAndNothingOfOthers() throws Exception {
        telemetry.alarms().raise(Alarm.STORAGE_UNREACHABLE, "grpc://s1:9401", "rows of globex wait");
        seconds(7, () -> {
            accept(ACME, 100);
            accept(OTHER, 7_777);
            metrics.requestRefused("http", OTHER, "overload");
        });

        String own =
                List.of(ask(flow, ACME), ask(new FlowHistoryPage(watch), ACME), ask(new TenantTrafficPage(watch), ACME))
                        .toString();

        assertThat(own)
                .contains("balance={received=700,", "rates={received=100.0,", "http_url=http://[::1]:4318")
                .contains("{name=rows_per_second, limit=500, used=100.0}, {name=connections, limit=7, used=3.0}]")
                .contains("doors=[], gateway=null, wal=null, followers=[], storage=null, alarms=[]", "backlog_rows={}")
                .doesNotContain("globex", "7777", "7877", "s1:9401", "overload");
        assertThat(ask(flow, new TenantId("new")).toString()).contains("balance={received=0,");
        assertThat(ask(flow, null).toString())
                .contains("rates={received=7877.0,", "failing=true", Alarm.STORAGE_UNREACHABLE.remedy());
    }

    @Test
    void rowsThatGetNoAnswerAreNamedAlthoughOthersFlow() throws Exception {
        metrics.balances.account(ACME).received(Signal.LOGS, "http", 280);

        seconds(FlowFiguresReader.WINDOW, () -> accept(ACME, 10));
        assertThat(sentence(null)).contains("keep");

        seconds(1, () -> accept(ACME, 10));
        assertThat(sentence(null))
                .isEqualTo("Clients wait, because at least 230 rows got no answer from an ingest node within 5 s.");
        assertThat(sentence(ACME)).isEqualTo("The node answers some requests slowly.");
    }

    @Test
    void rowsInFlightThatAreAnsweredInTimeAreNoTrouble() throws Exception {
        metrics.balances.account(ACME).received(Signal.LOGS, "http", 300);

        seconds(20, () -> accept(ACME, 100));

        assertThat(List.of(sentence(null), sentence(ACME)))
                .containsOnly("The gateway keeps up with 100 rows a second.");
    }

    private String sentence(TenantId viewer) throws Exception {
        return (String) ((Map<?, ?>) ask(flow, viewer).get("verdict")).get("sentence");
    }

    @Test
    void viewersReadOnlyTheSample() throws Exception {
        AtomicInteger refreshes = new AtomicInteger();
        metrics.sample(refreshes::incrementAndGet);
        seconds(1, () -> accept(ACME, 1));

        for (AdminRoute page : List.of(flow, new FlowHistoryPage(watch), new TenantTrafficPage(watch))) {
            ask(page, null);
            sampling.step();
        }

        assertThat(refreshes).hasValue(1);
    }

    @Test
    void aSampleThatIsNotRenewedIsNotShown() {
        seconds(1, () -> accept(ACME, 1));

        clocks.passSeconds(60);

        assertThatThrownBy(() -> ask(flow, null)).isInstanceOf(IOException.class);
    }

    @Test
    void theHistoryKeepsTheLastHourInOrder() {
        FlowHistory history = new FlowHistory(5);
        SeriesId key = new SeriesId("node", "accepted");

        for (int second = 0; second < 4_000; second++) {
            history.add(second, second < 3_995 ? Map.of(key, (double) second) : Map.of());
        }

        Excerpt hour = history.read(List.of(key));
        assertThat(hour.times()).hasSize(720).isSorted().startsWith(404L).endsWith(3_999L);
        assertThat(hour.series().get(key)).startsWith(402).endsWith(3_992, 0);
    }

    @Test
    void theTrendOfABacklogBeginsWhenTheFollowerFallsBehind() {
        BacklogGrowthMeter trend = new BacklogGrowthMeter();
        double growth = 0;

        for (int second = 0; second < 30; second++) {
            int behind = Math.max(0, second - 25);
            growth = trend.growth(second * FlowSampler.SAMPLE_NANOS, behind * 1_000L, behind);
        }

        assertThat(growth).isEqualTo(1_000);
    }

    @Test
    void viewersShareOneAnswerOfPostgresAndItsFailure() throws Exception {
        AtomicInteger calls = new AtomicInteger();
        ClusterFlowPage page = new ClusterFlowPage(() -> {
            if (calls.incrementAndGet() > 1) {
                throw new IOException("Postgres is away");
            }
            return List.of();
        }, clocks);

        assertThat(ask(page, null)).isEqualTo(ask(page, null));
        clocks.pass(ClusterFlowPage.KEPT_NANOS);
        assertThatThrownBy(() -> ask(page, null)).hasMessage("Postgres is away");
        assertThatThrownBy(() -> ask(page, null)).hasMessage("Postgres is away");

        assertThat(calls).hasValue(2);
    }
}
