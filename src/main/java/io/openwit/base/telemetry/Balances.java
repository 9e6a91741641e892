package io.openwit.base.telemetry;

import io.openwit.base.model.TenantId;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/// The [Account] of each tenant. Tenants after the first [Metrics#MAX_TENANTS] share one. Thread-safe.
///
/// Each [Balance] that this class returns adds up, also under load.
public final class Balances {
    private final Metrics metrics;

    /// By the value of the label `tenant`.
    private final Map<String, Account> accounts = new ConcurrentHashMap<>();

    Balances(Metrics metrics) {
        this.metrics = metrics;
    }

    /// The account in which the tenant's rows are counted. Creates it if the tenant is new.
    public Account account(TenantId tenant) {
        Account known = accounts.get(tenant.value());
        return known != null
                ? known
                : accounts.computeIfAbsent(metrics.tenant(tenant), label -> new Account(metrics, label));
    }

    /// The sum of all tenants.
    public Balance all() {
        return accounts.values().stream().map(Account::balance).reduce(Balance.ZERO, Balance::plus);
    }

    /// The balances, sorted by the value of the label `tenant`.
    public Map<String, Balance> byTenant() {
        Map<String, Balance> balances = new TreeMap<>();
        accounts.forEach((label, account) -> balances.put(label, account.balance()));
        return balances;
    }

    void sample() {
        accounts.forEach((label, account) -> metrics.rowsInFlight.labelValues(label).set(account.balance().inFlight()));
    }
}
