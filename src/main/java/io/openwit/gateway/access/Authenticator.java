package io.openwit.gateway.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.gateway.access.Authentication.Known;
import io.openwit.gateway.access.Authentication.Refused;
import io.openwit.model.Outcome.Refusal;
import io.openwit.model.Outcome.Rejected;
import io.openwit.model.Signal;
import io.openwit.model.TenantId;
import java.net.URLDecoder;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Identifies the client of a request by its token or, without one, by its certificate. Thread-safe.
public final class Authenticator {
    private static final String TENANT_HEADER = "x-openwit-tenant";
    /// Name of callers without a token.
    private static final String CERTIFICATE = "client certificate";

    private static final Set<Signal> ALL_SIGNALS = Set.of(Signal.values());
    private static final String BEARER = "Bearer ";
    private static final String ENCODED_BEARER = "Bearer%20";

    private final @Nullable Tokens tokens;
    private final String tokenHeader;

    /// @param tokens null if authentication is switched off
    /// @param tokenHeader name of a header that may contain the token instead of `Authorization: Bearer`
    public Authenticator(@Nullable Tokens tokens, String tokenHeader) {
        this.tokens = tokens;
        this.tokenHeader = tokenHeader;
    }

    /// @param signal null if the client has not named it yet
    public Authentication authenticate(Peer peer, @Nullable Signal signal) {
        Function<String, @Nullable String> header = peer.header();
        String wanted = header.apply(TENANT_HEADER);
        TenantId tenant = TenantId.DEFAULT;
        if (wanted != null) {
            try {
                tenant = new TenantId(wanted);
            } catch (IllegalArgumentException e) {
                return refused(Refusal.MALFORMED, "X-OpenWit-Tenant: " + e.getMessage());
            }
        }
        Tokens known = tokens;
        if (known == null) {
            return new Known(new Caller(tenant, "anonymous", ALL_SIGNALS));
        }
        String presented = presented(header);
        if (presented == null && peer.certificateName().isPresent()) {
            String name = peer.certificateName().get();
            if (name.isEmpty()) {
                return refused(
                        Refusal.UNAUTHENTICATED,
                        "the client certificate has no common name (CN), so it names no tenant: send the header"
                                + " Authorization: Bearer TOKEN as well");
            }
            Set<Signal> signals = known.signalsOf(name);
            return signals.isEmpty()
                    ? refused(
                            Refusal.UNAUTHENTICATED,
                            "the tokens file has no tenant with the common name of the client certificate, " + name)
                    : admitted(new Caller(new TenantId(name), CERTIFICATE, signals), wanted, signal);
        }
        if (presented == null) {
            return refused(Refusal.UNAUTHENTICATED, "no token: send the header Authorization: Bearer TOKEN");
        }
        Optional<Token> found = known.find(presented);
        if (found.isEmpty()) {
            return refused(Refusal.UNAUTHENTICATED, "the token is unknown or has expired");
        }
        Token token = found.get();
        return admitted(new Caller(token.tenant(), token.id(), token.signals()), wanted, signal);
    }

    /// @param wanted the tenant that the client names; null if it names none
    private static Authentication admitted(Caller caller, @Nullable String wanted, @Nullable Signal signal) {
        String credential = caller.name().equals(CERTIFICATE) ? "certificate" : "token";
        if (wanted != null && !wanted.equals(caller.tenant().value())) {
            return refused(
                    Refusal.FORBIDDEN, "the " + credential + " belongs to a different tenant than X-OpenWit-Tenant");
        }
        return signal == null || caller.maySend(signal)
                ? new Known(caller)
                : refused(Refusal.FORBIDDEN, "the " + credential + " is not allowed to send " + signal.label());
    }

    private @Nullable String presented(Function<String, @Nullable String> header) {
        String authorization = header.apply("authorization");
        if (authorization != null && isEncoded(authorization)) {
            authorization = decoded(authorization);
        }
        if (authorization != null && authorization.regionMatches(true, 0, BEARER, 0, BEARER.length())) {
            return authorization.substring(BEARER.length()).strip();
        }
        String other = header.apply(tokenHeader);
        return other == null ? null : other.strip();
    }

    /// Whether the header is percent-encoded, as in `Bearer%20TOKEN`. Values in `OTEL_EXPORTER_OTLP_HEADERS` have to
    /// be, and some SDKs send them without decoding.
    private static boolean isEncoded(String authorization) {
        return authorization.regionMatches(true, 0, ENCODED_BEARER, 0, ENCODED_BEARER.length());
    }

    private static String decoded(String authorization) {
        try {
            // The decoder is made for forms, where a plus sign stands for a blank.
            return URLDecoder.decode(authorization.replace("+", "%2B"), UTF_8);
        } catch (IllegalArgumentException e) {
            return authorization; // a percent sign without two digits
        }
    }

    private static Refused refused(Refusal refusal, String detail) {
        return new Refused(new Rejected(refusal, detail));
    }
}
