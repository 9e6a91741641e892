package io.openwit.gateway.access;

import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import java.util.Set;

/// An authenticated client. It is known before the request's body is read.
///
/// @param tenant the tenant that will own the rows
/// @param name id of the token, for people; `anonymous` if authentication is off. Never the token itself
/// @param signals the signals that the client may send
public record Caller(TenantId tenant, String name, Set<Signal> signals) {
    public Caller {
        signals = Set.copyOf(signals);
    }

    public boolean maySend(Signal signal) {
        return signals.contains(signal);
    }
}
