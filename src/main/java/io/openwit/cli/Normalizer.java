package io.openwit.cli;

import io.openwit.config.Config;
import io.openwit.config.rules.GatewayLimits;
import io.openwit.config.rules.RuleSections;
import io.openwit.gateway.DryRun;
import io.openwit.gateway.Encoding;
import io.openwit.gateway.access.Caller;
import io.openwit.gateway.rules.SeenSchemas;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import io.openwit.process.SystemClocks;
import java.util.Set;

/// Applies the rules of a configuration to a request, without a running node.
final class Normalizer {
    private final DryRun dryRun;

    Normalizer(Config config) {
        dryRun = new DryRun(
                GatewayLimits.of(config), new SystemClocks(), () -> false, RuleSections.book(config),
                new SeenSchemas());
    }

    DryRun.Result run(TenantId tenant, Signal signal, Encoding encoding, byte[] request) {
        return dryRun.run(new Caller(tenant, "normalize", Set.of(signal)), signal, encoding, request, request.length);
    }
}
