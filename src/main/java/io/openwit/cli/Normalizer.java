package io.openwit.cli;

import io.openwit.base.keys.Config;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.base.process.SystemClocks;
import io.openwit.config.rules.GatewayLimits;
import io.openwit.config.rules.RuleSections;
import io.openwit.gateway.DryRun;
import io.openwit.gateway.Encoding;
import io.openwit.gateway.access.Caller;
import io.openwit.gateway.rules.SeenSchemas;
import io.openwit.wire.columnar.read.SealedRows;
import java.util.Set;
import java.util.function.Consumer;

/// Applies the rules of a configuration to a request, without a running node.
final class Normalizer {
    private final DryRun dryRun;

    Normalizer(Config config) {
        dryRun = new DryRun(
                GatewayLimits.of(config), new SystemClocks(), () -> false, RuleSections.book(config),
                new SeenSchemas());
    }

    /// @param viewer gets the rows that would be stored, batch by batch
    DryRun.Result run(TenantId tenant, Signal signal, Encoding encoding, byte[] request, Consumer<SealedRows> viewer) {
        Caller caller = new Caller(tenant, "normalize", Set.of(signal));
        return dryRun.run(caller, signal, encoding, request, request.length, viewer, result -> result);
    }
}
