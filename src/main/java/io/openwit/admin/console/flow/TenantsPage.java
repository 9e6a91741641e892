package io.openwit.admin.console.flow;

import static io.openwit.admin.console.flow.JsonFields.object;

import io.openwit.admin.ConsolePage;
import io.openwit.admin.console.flow.FlowFigures.TenantFlow;
import io.openwit.base.model.TenantId;
import io.openwit.base.telemetry.Metrics;
import io.openwit.gateway.limits.Quota;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// `/api/tenants`: what each tenant has sent to this gateway. A tenant's token gets only its own entry.
public final class TenantsPage implements ConsolePage {
    private final FlowWatch watch;

    public TenantsPage(FlowWatch watch) {
        this.watch = watch;
    }

    @Override
    public Map<String, @Nullable Object> answer(Question question) throws IOException {
        Optional<String> own = question.viewer().tenant().map(TenantId::value);
        Map<TenantId, Quota> quotas = watch.parts.quotas().get();
        return object()
                .put("tenants", watch.latest().figures().tenants().values().stream()
                        .filter(tenant -> own.isEmpty() || own.get().equals(tenant.name()))
                        .map(tenant -> entry(tenant, quotas))
                        .toList())
                .map();
    }

    private Map<String, @Nullable Object> entry(TenantFlow tenant, Map<TenantId, Quota> quotas) {
        return object()
                .put("tenant", tenant.name())
                .put("rows_per_second", tenant.rates().received())
                .put("bytes_per_second", tenant.bytesPerSecond())
                .putAll(tenant.balance())
                .put("rejected_rows", counts(tenant.rejectedRows()))
                .put("refused_requests", counts(tenant.refusedRequests()))
                .put("quotas", quotas(tenant, quotas))
                .map();
    }

    private static Map<String, @Nullable Object> counts(Map<String, Double> byReason) {
        JsonFields counts = object();
        byReason.forEach((reason, count) -> counts.put(reason, count.longValue()));
        return counts.map();
    }

    private List<Map<String, @Nullable Object>> quotas(TenantFlow tenant, Map<TenantId, Quota> quotas) {
        Quota quota = tenant.name().equals(Metrics.OTHER_TENANTS) ? null : quotas.get(new TenantId(tenant.name()));
        if (quota == null) {
            return List.of();
        }
        long connections = watch.parts.connections().applyAsLong(new TenantId(tenant.name()));
        return Stream.of(
                new Use("rows_per_second", quota.rowsPerSecond(), tenant.rates().received()),
                new Use("bytes_per_second", quota.bytesPerSecond(), tenant.bytesPerSecond()),
                new Use("connections", quota.connections(), (double) connections))
                .filter(use -> use.limit != Quota.UNLIMITED)
                .map(use -> object().put("name", use.name).put("limit", use.limit).put("used", use.used).map())
                .toList();
    }

    private record Use(String name, long limit, double used) {}
}
