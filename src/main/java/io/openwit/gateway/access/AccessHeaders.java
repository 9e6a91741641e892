package io.openwit.gateway.access;

import io.openwit.base.keys.Settings;
import java.util.Locale;
import java.util.Optional;

/// The names of the headers that the operator has chosen. They are converted to lower case.
///
/// @param token may contain the token instead of `Authorization`: `security.authentication.token_header`
/// @param tenant may name the tenant instead of `X-OpenWit-Tenant`: `security.tenant_header`
public record AccessHeaders(String token, Optional<String> tenant) {
    public AccessHeaders(Settings keys) {
        this(keys.get(AccessSettings.TOKEN_HEADER), keys.get(AccessSettings.TENANT_HEADER));
    }

    public AccessHeaders {
        token = token.toLowerCase(Locale.ROOT);
        tenant = tenant.map(name -> name.toLowerCase(Locale.ROOT));
    }
}
