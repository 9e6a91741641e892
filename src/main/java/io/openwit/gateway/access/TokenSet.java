package io.openwit.gateway.access;

import io.openwit.base.model.TenantId;
import io.openwit.gateway.limits.Quota;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// The content of a tokens file: tokens, and quotas of tenants. Immutable.
public final class TokenSet {
    private final Map<Long, List<Entry>> byPrefix = new HashMap<>();
    private final List<Token> tokens;
    private final boolean hasList;
    private final Map<String, List<Token>> byTenant = new HashMap<>();
    private final Map<TenantId, Quota> quotas;

    private record Entry(byte[] hash, Token token) {}

    /// @param tokens null if the file has no list of tokens, not even an empty one
    public TokenSet(@Nullable List<Token> tokens, Map<TenantId, Quota> quotas) {
        hasList = tokens != null;
        this.tokens = tokens == null ? List.of() : List.copyOf(tokens);
        this.quotas = Map.copyOf(quotas);
        for (Token token : this.tokens) {
            byte[] hash = HexFormat.of().parseHex(token.sha256());
            byTenant.computeIfAbsent(token.tenant().value(), tenant -> new ArrayList<>()).add(token);
            byPrefix.computeIfAbsent(prefix(hash), prefix -> new ArrayList<>()).add(new Entry(hash, token));
        }
    }

    public List<Token> tokens() {
        return tokens;
    }

    boolean hasList() {
        return hasList;
    }

    /// The tokens of a tenant, including expired ones.
    List<Token> of(String tenant) {
        return byTenant.getOrDefault(tenant, List.of());
    }

    /// Tenants that are not in the map have no quota.
    public Map<TenantId, Quota> quotas() {
        return quotas;
    }

    /// Finds a token by its hash. The table is searched by the first eight bytes of the hash, which reveal nothing
    /// about any token. Then the whole hash is compared in constant time.
    Optional<Token> find(byte[] sha256) {
        for (Entry entry : byPrefix.getOrDefault(prefix(sha256), List.of())) {
            if (MessageDigest.isEqual(entry.hash, sha256)) {
                return Optional.of(entry.token);
            }
        }
        return Optional.empty();
    }

    private static long prefix(byte[] hash) {
        return ByteBuffer.wrap(hash).getLong();
    }
}
