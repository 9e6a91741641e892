package io.openwit.admin.console.flow;

import static io.openwit.admin.console.flow.JsonFields.object;

import io.openwit.admin.ConsolePage;
import io.openwit.admin.console.flow.FlowHistory.Excerpt;
import io.openwit.admin.console.flow.FlowHistory.SeriesId;
import io.openwit.admin.console.flow.FlowWatch.Sample;
import io.openwit.base.model.TenantId;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// `/api/flow/history`: the last hour. A tenant's token gets its own rates and no backlog.
public final class HistoryPage implements ConsolePage {
    private final FlowWatch watch;

    public HistoryPage(FlowWatch watch) {
        this.watch = watch;
    }

    @Override
    public Map<String, @Nullable Object> answer(Question question) throws IOException {
        Sample now = watch.latest();
        Optional<String> tenant = question.viewer().tenant().map(TenantId::value);
        List<SeriesId> rates = watch.parts.hasGateway()
                ? FlowWatch.RATES.stream().map(name -> new SeriesId(tenant.orElse(FlowWatch.NODE), name)).toList()
                : List.of();
        List<SeriesId> backlogs = tenant.isEmpty()
                ? watch.parts.followers().stream().map(part -> new SeriesId(FlowWatch.BACKLOG, part.name())).toList()
                : List.of();
        Excerpt hour = (tenant.isEmpty() ? watch.history : watch.tenantHistory)
                .read(Stream.concat(rates.stream(), backlogs.stream()).toList());
        // The times count back from the latest sample, so that they ascend also after a jump of the wall clock.
        JsonFields page = object().put("time", hour.times().stream()
                .map(nanos -> now.time().plusNanos(nanos - now.nanos()).getEpochSecond())
                .toList());
        FlowWatch.RATES.forEach(name -> page.put(name, (Object) null));
        rates.forEach(key -> page.put(key.name(), values(hour, key)));
        JsonFields backlogRows = object();
        backlogs.forEach(key -> backlogRows.put(key.name(), values(hour, key).stream().map(Math::round).toList()));
        return page.put("backlog_rows", backlogRows.map()).map();
    }

    private static List<Double> values(Excerpt hour, SeriesId key) {
        float[] values = Objects.requireNonNull(hour.series().get(key));
        return IntStream.range(0, values.length).mapToObj(point -> JsonFields.rounded(values[point])).toList();
    }
}
