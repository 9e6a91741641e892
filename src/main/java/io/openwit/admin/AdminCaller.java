package io.openwit.admin;

import io.openwit.base.model.TenantId;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// A caller, and the rows that it may see.
///
/// @param tenant empty if the caller may see the rows of all tenants
public record AdminCaller(Optional<TenantId> tenant) {
    public static final AdminCaller EVERYTHING = new AdminCaller(Optional.empty());

    public boolean maySee(@Nullable TenantId other) {
        return tenant.isEmpty() || tenant.get().equals(other);
    }
}
