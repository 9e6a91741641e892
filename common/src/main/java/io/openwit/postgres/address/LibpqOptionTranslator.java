package io.openwit.postgres.address;

import static io.openwit.postgres.address.PostgresAddressException.ofOption;
import static java.util.Map.entry;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.regex.Pattern;
import org.postgresql.PGProperty;

/// Translates the options of libpq into properties of the JDBC driver, which would silently ignore them. Each option
/// of libpq is translated, rejected, or reported as ignored. The driver's own options pass unchanged.
///
/// Sources: libpq, `PQconninfoOptions`; pgjdbc, `PGProperty`.
final class LibpqOptionTranslator {
    /// An unknown option with such a name is rejected, because it is probably a misspelt demand for security.
    private static final Pattern SECURITY = Pattern.compile(
            "(?i)ssl|tls|gss|krb|auth|scram|cert|crl|key|pass|channel|binding|requir|verif|crypt|secur");

    private static final List<String> AUTH_METHODS = List.of("password", "md5", "gss", "sspi", "scram-sha-256", "none");
    private static final String[] TLS_VERSIONS = {"TLSv1", "TLSv1.1", "TLSv1.2", "TLSv1.3"};

    @FunctionalInterface
    private interface Rule {
        /// @return the properties that the option sets
        Map<String, String> apply(String name, String value) throws PostgresAddressException;
    }

    @FunctionalInterface
    private interface Check {
        /// @return the value for the driver
        String apply(String name, String value) throws PostgresAddressException;
    }

    private static final Check TEXT = (_, value) -> value;
    private static final Rule CHANNEL_BINDING = to("channelBinding", oneOf("disable", "prefer", "require"));
    private static final Rule REQUIRE_AUTH = to("requireAuth", LibpqOptionTranslator::allowedMethods);
    private static final Rule NEGOTIATION = to("sslNegotiation", oneOf("postgres", "direct"));

    /// For an option that Java cannot follow, and that changes neither security nor data.
    private static final Rule WITHOUT_EFFECT = (_, _) -> Map.of();

    /// The values of such options that ask for what a node does anyway.
    private static final Pattern NEUTRAL = Pattern.compile("(?i)|0|utf-?8|unicode|auto");

    private static final Rule NO_OAUTH = refused("OAuth is not supported; use a password or a client certificate");
    private static final Rule NO_SCRAM_KEYS = refused("use a password");

    /// A property that the driver does not know is read by [PostgresConnector], [PostgresSocketFactory] or
    /// [PostgresTls].
    private static final Map<String, Rule> RULES = Map.ofEntries(
            entry("host", kept(TEXT)),
            entry("hostaddr", kept(TEXT)),
            entry("port", kept(TEXT)),
            entry("dbname", to("PGDBNAME", TEXT)),
            entry("passfile", kept(TEXT)),
            entry("servicefile", refused("set the variable PGSERVICEFILE")),
            entry("application_name", to("ApplicationName", TEXT)),
            entry("fallback_application_name", kept(TEXT)),
            entry("client_encoding", WITHOUT_EFFECT),
            entry("replication", satisfiedBy("false", "off", "no", "0")),
            entry("min_protocol_version", satisfiedBy("3.0")),
            entry("max_protocol_version", satisfiedBy("3.0", "3.2", "latest")),
            entry("connect_timeout", LibpqOptionTranslator::connectTimeout),
            entry("keepalives", to("tcpKeepAlive", (name, value) -> String.valueOf(number(name, value) != 0))),
            entry("keepalives_idle", kept(LibpqOptionTranslator::count)),
            entry("keepalives_interval", kept(LibpqOptionTranslator::count)),
            entry("keepalives_count", kept(LibpqOptionTranslator::count)),
            entry("tcp_user_timeout", WITHOUT_EFFECT),
            entry("target_session_attrs", LibpqOptionTranslator::targetSession),
            entry("load_balance_hosts", to("loadBalanceHosts",
                    (name, value) -> String.valueOf(oneOf("disable", "random").apply(name, value).equals("random")))),
            entry("channel_binding", CHANNEL_BINDING),
            entry("channelBinding", CHANNEL_BINDING),
            entry("require_auth", REQUIRE_AUTH),
            entry("requireAuth", REQUIRE_AUTH),
            entry("requirepeer", refused("it needs a Unix socket; use sslmode=verify-full")),
            entry("ssl", kept(oneOf("true", "false"))),
            entry("sslmode", kept(oneOf("disable", "allow", "prefer", "require", "verify-ca", "verify-full"))),
            entry("requiressl", (name, value) -> number(name, value) == 0 ? Map.of() : Map.of("sslmode", "require")),
            entry("sslnegotiation", NEGOTIATION),
            entry("sslNegotiation", NEGOTIATION),
            entry("sslcertmode", kept(oneOf("disable", "allow"))),
            entry("sslcrl", kept(TEXT)),
            entry("sslcrldir", kept(TEXT)),
            entry("sslsni", kept(oneOf("0", "1"))),
            entry("ssl_min_protocol_version", kept(oneOf(TLS_VERSIONS))),
            entry("ssl_max_protocol_version", kept(oneOf(TLS_VERSIONS))),
            entry("sslcompression", WITHOUT_EFFECT),
            entry("sslkeylogfile", refused("OpenWit does not write the keys of TLS")),
            entry("gssencmode", satisfiedBy("disable", "prefer")),
            entry("gssEncMode", kept(oneOf("disable", "allow", "prefer", "require"))),
            entry("gssdelegation", satisfiedBy("0")),
            entry("krbsrvname", to("kerberosServerName", TEXT)),
            entry("scram_client_key", NO_SCRAM_KEYS),
            entry("scram_server_key", NO_SCRAM_KEYS),
            entry("oauth_issuer", NO_OAUTH),
            entry("oauth_client_id", NO_OAUTH),
            entry("oauth_client_secret", NO_OAUTH),
            entry("oauth_scope", NO_OAUTH));

    private LibpqOptionTranslator() {}

    static boolean isKnown(String name) {
        return RULES.containsKey(name) || PGProperty.forName(name) != null;
    }

    static boolean isIgnored(String name, String value) {
        return !isKnown(name) || (WITHOUT_EFFECT.equals(RULES.get(name)) && !NEUTRAL.matcher(value).matches());
    }

    static boolean concernsSecurity(String name) {
        return SECURITY.matcher(name).find();
    }

    /// Leaves out unknown options that do not concern security, such as the hints that providers add for other drivers.
    static Properties translate(Map<String, String> options) throws PostgresAddressException {
        Properties properties = new Properties();
        Map<String, String> setBy = new HashMap<>();
        for (Map.Entry<String, String> option : options.entrySet()) {
            for (Map.Entry<String, String> property : translate(option.getKey(), option.getValue()).entrySet()) {
                Object earlier = properties.setProperty(property.getKey(), property.getValue());
                String other = setBy.put(property.getKey(), option.getKey());
                if (earlier != null && !earlier.equals(property.getValue())) {
                    throw ofOption(option.getKey(), "contradicts " + other + "; remove one of them");
                }
            }
        }
        return properties;
    }

    private static Map<String, String> translate(String name, String value) throws PostgresAddressException {
        Rule rule = RULES.get(name);
        if (name.equals("ssl") && value.isEmpty()) {
            return Map.of("ssl", "true");
        } else if (rule != null) {
            // For libpq an empty value is no value.
            return value.isEmpty() ? Map.of() : rule.apply(name, value);
        } else if (isKnown(name)) {
            return Map.of(name, value);
        } else if (concernsSecurity(name)) {
            throw ofOption(name, "is unknown (docs/reference/operation.md#postgres-options lists the options)");
        }
        return Map.of();
    }

    private static Rule to(String property, Check check) {
        return (name, value) -> Map.of(property, check.apply(name, value));
    }

    private static Rule kept(Check check) {
        return (name, value) -> Map.of(name, check.apply(name, value));
    }

    /// For values that the driver fulfils without a property.
    private static Rule satisfiedBy(String... values) {
        return (name, value) -> {
            var _ = oneOf(values).apply(name, value);
            return Map.of();
        };
    }

    private static Rule refused(String advice) {
        return (name, _) -> {
            throw ofOption(name, "is not supported: " + advice);
        };
    }

    private static Check oneOf(String... values) {
        return (name, value) -> List.of(values).stream()
                .filter(value::equalsIgnoreCase)
                .findFirst()
                .orElseThrow(() -> ofOption(name, "is supported only with the value " + String.join(" or ", values)));
    }

    private static int number(String name, String value) throws PostgresAddressException {
        if (!value.strip().matches("-?[0-9]{1,6}")) {
            throw ofOption(name, "needs a whole number of at most 6 digits");
        }
        return Integer.parseInt(value.strip());
    }

    /// For libpq a negative number means the same as 0.
    private static String count(String name, String value) throws PostgresAddressException {
        return String.valueOf(Math.max(0, number(name, value)));
    }

    /// The limit of libpq covers the login too.
    private static Map<String, String> connectTimeout(String name, String value) throws PostgresAddressException {
        return Map.of("connectTimeout", count(name, value), "loginTimeout", count(name, value));
    }

    /// For the driver a primary is a server whose transactions may write.
    private static Map<String, String> targetSession(String name, String value) throws PostgresAddressException {
        boolean isAny = oneOf("any", "read-write", "primary").apply(name, value).equals("any");
        return isAny ? Map.of() : Map.of("targetServerType", "primary");
    }

    /// Resolves a list of excluded methods, because the driver allows every method if such a list excludes them all.
    private static String allowedMethods(String name, String value) throws PostgresAddressException {
        boolean excludes = value.strip().startsWith("!");
        List<String> named = new ArrayList<>();
        for (String part : PostgresConnectionString.parts(',', value.toLowerCase(Locale.ROOT))) {
            String method = part.strip().replaceFirst("^!", "");
            boolean isMethod = AUTH_METHODS.contains(method) || method.equals("oauth");
            if (!isMethod || part.strip().startsWith("!") != excludes) {
                throw ofOption(name, "needs a list of " + String.join(", ", AUTH_METHODS) + ", all or none with a !");
            }
            named.add(method);
        }
        List<String> allowed = AUTH_METHODS.stream().filter(method -> named.contains(method) != excludes).toList();
        if (allowed.isEmpty()) {
            throw ofOption(name, "allows no method that OpenWit supports");
        }
        return String.join(",", allowed);
    }
}
