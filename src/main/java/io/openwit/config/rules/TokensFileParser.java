package io.openwit.config.rules;

import io.openwit.base.keys.YamlForm;
import io.openwit.base.keys.YamlValue;
import io.openwit.base.keys.YamlValue.Empty;
import io.openwit.base.keys.YamlValue.Field;
import io.openwit.base.keys.YamlValue.Text;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import io.openwit.base.reload.MistakenFileException;
import io.openwit.gateway.access.Token;
import io.openwit.gateway.access.TokenFile;
import io.openwit.gateway.access.TokenSet;
import io.openwit.gateway.limits.Quota;
import java.nio.file.Path;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// Reads a tokens file. Its section `tokens` is a list of `{id, sha256, tenant, signals, expires}`. Its section
/// `quotas` has the quotas of each tenant, which [QuotasParser] reads. Thread-safe.
///
/// A token without `signals` may send all signals, and one without `expires` is valid for ever. No message contains a
/// hash.
public final class TokensFileParser implements TokenFile.Parser {
    private static final List<String> SECTIONS = List.of("tokens", "quotas");
    private static final List<String> TOKEN_FIELDS = List.of("id", "sha256", "tenant", "signals", "expires");

    @Override
    public TokenSet parse(Path file, String text) throws MistakenFileException {
        YamlForm form = new YamlForm(file);
        YamlValue document = form.document(text);
        Map<String, Field> sections =
                document instanceof Empty ? Map.of() : form.fields(document, "a tokens file", SECTIONS);
        Field quotas = sections.get("quotas");
        Map<TenantId, Quota> quotasOfTenants = quotas == null ? Map.of() : QuotasParser.parse(form, quotas.value());
        Field tokens = sections.get("tokens");
        List<Token> found = tokens == null || tokens.value() instanceof Empty ? null : tokens(form, tokens.value());
        form.failIfMistaken();
        return new TokenSet(found, quotasOfTenants);
    }

    private static List<Token> tokens(YamlForm form, YamlValue value) {
        List<Token> tokens = new ArrayList<>();
        Map<String, Integer> lineOfId = new HashMap<>();
        Map<String, Integer> lineOfHash = new HashMap<>();
        for (YamlValue item : form.items(value, "tokens", "[{id, sha256, tenant, …}]")) {
            token(form, item).ifPresent(token -> {
                Integer sameId = lineOfId.putIfAbsent(token.id(), item.line());
                Integer sameHash = lineOfHash.putIfAbsent(token.sha256(), item.line());
                if (sameId != null) {
                    form.wrong(item.line(), "token " + token.id() + " is already in line " + sameId);
                } else if (sameHash != null) {
                    form.wrong(item.line(), "token " + token.id() + " has the sha256 of line " + sameHash);
                }
                tokens.add(token);
            });
        }
        return tokens;
    }

    private static Optional<Token> token(YamlForm form, YamlValue item) {
        Map<String, Field> fields = form.fields(item, "a token", TOKEN_FIELDS);
        if (fields.isEmpty()) {
            return Optional.empty();
        }
        Optional<String> id = form.text(fields, "id", "a token", item.line());
        Optional<String> sha256 = form.text(fields, "sha256", "a token", item.line());
        Optional<String> tenant = form.text(fields, "tenant", "a token", item.line());
        Set<Signal> signals = signals(form, fields.get("signals"));
        Instant expires = expires(form, fields.get("expires"));
        if (id.isEmpty() || sha256.isEmpty() || tenant.isEmpty()) {
            return Optional.empty();
        }
        try {
            return Optional.of(new Token(id.get(), sha256.get(), new TenantId(tenant.get()), signals, expires));
        } catch (IllegalArgumentException e) {
            form.wrong(item.line(), "token " + id.get() + ": " + e.getMessage());
            return Optional.empty();
        }
    }

    private static Set<Signal> signals(YamlForm form, @Nullable Field field) {
        if (field == null) {
            return Set.of(Signal.values());
        }
        Set<Signal> signals = new HashSet<>();
        for (YamlValue item : form.items(field.value(), "signals", "[logs, traces]")) {
            try {
                signals.add(Signal.ofLabel(item instanceof Text(String text, _) ? text : item.kind()));
            } catch (IllegalArgumentException e) {
                form.wrong(item.line(), e.getMessage());
                return Set.of(Signal.values());
            }
        }
        return signals;
    }

    private static @Nullable Instant expires(YamlForm form, @Nullable Field field) {
        if (field == null) {
            return null;
        }
        try {
            return Instant.parse(field.value() instanceof Text(String text, _) ? text : "");
        } catch (DateTimeParseException e) {
            form.wrong(field.line(), "expires must be a time, such as 2027-01-01T00:00:00Z");
            return null;
        }
    }
}
