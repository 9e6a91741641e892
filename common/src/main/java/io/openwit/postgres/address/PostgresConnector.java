package io.openwit.postgres.address;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.reload.InvalidConfigFileException;
import io.openwit.reload.WatchedConfigFiles;
import java.lang.reflect.InvocationTargetException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.postgresql.Driver;
import org.postgresql.util.PSQLState;

/// A checked `metastore.postgres.connection_string`, which opens connections. Thread-safe.
///
/// Its connections keep no state in the server's session, so a pooler may give each transaction another session.
public final class PostgresConnector {
    public static final String KEY = "metastore.postgres.connection_string";
    public static final String PASSWORD_KEY = "metastore.postgres.password_file";

    /// The default limit for reaching one server and logging in.
    public static final int CONNECT_SECONDS = 5;

    /// The default limit for each answer.
    public static final int ANSWER_SECONDS = 30;

    private static final Map<String, String> DEFAULTS = Map.of(
            "connectTimeout", String.valueOf(CONNECT_SECONDS),
            "loginTimeout", String.valueOf(CONNECT_SECONDS),
            "socketTimeout", String.valueOf(ANSWER_SECONDS),
            "tcpKeepAlive", "true",
            "reWriteBatchedInserts", "true",
            // A named statement would stay in the session.
            "prepareThreshold", "0",
            // The driver then sends the name of the application at the login, and not with a `set`.
            "assumeMinServerVersion", "11");

    private final Properties properties;
    private final List<PostgresHost> servers;
    private final Map<String, String> settings;
    private final List<String> ignored;
    private final Optional<Path> passwordFile;
    private final boolean lacksSslMode;

    /// The index of the server that is tried first: the last one that has answered.
    private volatile int first;

    /// Reads the string and the files that it names, and contacts no server.
    ///
    /// @param passwordFile has the password; read again for each connection
    public static PostgresConnector parse(String text, Optional<Path> passwordFile) throws PostgresAddressException {
        return new PostgresConnector(PostgresConnectionString.read(text.strip()), passwordFile);
    }

    private PostgresConnector(Map<String, String> options, Optional<Path> passwordFile)
            throws PostgresAddressException {
        this.passwordFile = passwordFile;
        ignored = options.entrySet().stream()
                .filter(option -> LibpqOptionTranslator.isIgnored(option.getKey(), option.getValue()))
                .map(Map.Entry::getKey)
                .toList();
        properties = LibpqOptionTranslator.translate(options);
        servers = PostgresHost.allOf(properties);
        settings = ServerSettings.takeFrom(properties);
        DEFAULTS.forEach(properties::putIfAbsent);
        properties.putIfAbsent("ApplicationName", properties.getProperty("fallback_application_name", "openwit"));
        properties.putIfAbsent("user", System.getProperty("user.name", ""));
        properties.putIfAbsent("PGDBNAME", user());
        if (servers.size() > 1) {
            properties.putIfAbsent("targetServerType", "primary");
        }
        if (Boolean.parseBoolean(properties.getProperty("loadBalanceHosts"))) {
            Collections.shuffle(servers);
        }
        configureSockets();
        boolean hasMode = properties.containsKey("sslmode");
        PostgresTls.configure(properties);
        lacksSslMode = !hasMode && "prefer".equals(properties.getProperty("sslmode"));
        if (passwordFile.isPresent()) {
            if (!properties.getProperty("password", "").isEmpty()) {
                throw new PostgresAddressException(
                        KEY + " has a password, and " + PASSWORD_KEY + " is set: remove one");
            }
            var _ = password(passwordFile.get());
        }
    }

    private void configureSockets() throws PostgresAddressException {
        Optional<String> option = PostgresSocketFactory.OPTIONS.stream().filter(properties::containsKey).findFirst();
        if (option.isPresent()
                && properties.putIfAbsent("socketFactory", PostgresSocketFactory.class.getName()) != null) {
            throw PostgresAddressException.ofOption(option.get(), "does not work together with socketFactory");
        }
    }

    /// The content of the file without the line ends that follow it. Blanks may belong to a password.
    private static String password(Path file) throws PostgresAddressException {
        try {
            String password = new String(WatchedConfigFiles.read(file), UTF_8).replaceFirst("[\r\n]+\\z", "");
            if (password.isEmpty()) {
                throw new PostgresAddressException(PASSWORD_KEY + ": " + file + " is empty");
            }
            return password;
        } catch (InvalidConfigFileException e) {
            throw new PostgresAddressException(PASSWORD_KEY + ": " + String.join("; ", e.errors()));
        }
    }

    /// Whether the string names a certificate, but has the default mode, which allows clear text.
    public boolean hasCertificateWithoutSslMode() {
        return lacksSslMode && (properties.containsKey("sslrootcert") || properties.containsKey("sslcert"));
    }

    /// Whether the default mode allows clear text on the way to another machine.
    public boolean isRemoteWithoutSslMode() {
        return lacksSslMode && !servers.stream().allMatch(PostgresHost::isLoopback);
    }

    /// Connects to the first server that accepts the login and is of the wanted kind.
    ///
    /// Design note: the driver can try several servers too, but a silent one uses up its time for all of them.
    ///
    /// @throws SQLException no server does; the refusal of a server comes before a failure to reach one
    public Connection connect() throws SQLException {
        List<SQLException> failures = new ArrayList<>();
        int start = first;
        for (int i = 0; i < servers.size() && !Thread.currentThread().isInterrupted(); i++) {
            int index = (start + i) % servers.size();
            try {
                Connection connection = connect(servers.get(index));
                first = index;
                return connection;
            } catch (SQLException e) {
                boolean isAway = PSQLState.CONNECTION_UNABLE_TO_CONNECT.getState().equals(e.getSQLState());
                failures.add(isAway ? failures.size() : 0, e);
            }
        }
        throw failures.isEmpty() ? new SQLException("interrupted before the connection") : failures.getFirst();
    }

    private Connection connect(PostgresHost server) throws SQLException {
        Properties own = new Properties();
        own.putAll(properties);
        own.setProperty("hostaddr", server.address());
        try {
            if (passwordFile.isPresent()) {
                own.setProperty("password", password(passwordFile.get()));
            } else if (property("password").isEmpty() && !property("passfile").isEmpty()) {
                PostgresPassFile.password(Path.of(property("passfile")), server, database(), user())
                        .ifPresent(password -> own.setProperty("password", password));
            }
            // The driver logs its URL, so everything else is in the properties.
            return Objects.requireNonNull(new Driver().connect("jdbc:postgresql://" + server + "/", own));
        } catch (PostgresAddressException e) {
            throw new SQLException(e.getMessage(), e);
        } catch (SQLException e) {
            // The driver says only that it cannot create PostgresTls, and not which file has gone bad.
            if (e.getCause() instanceof InvocationTargetException call
                    && call.getCause() instanceof PostgresAddressException error) {
                throw new SQLException(error.getMessage(), error);
            }
            throw e;
        } catch (RuntimeException e) {
            if (Thread.currentThread().isInterrupted()) {
                // The driver reports an interrupt with an unchecked exception.
                throw new SQLException("interrupted during the connection", e);
            }
            throw e;
        }
    }

    /// The settings of Postgres that the string asks for, by name. Each transaction has to set them.
    public Map<String, String> settings() {
        return Collections.unmodifiableMap(settings);
    }

    /// The names of the options that have no effect, most of them because they are unknown. None weakens security.
    public List<String> ignored() {
        return ignored;
    }

    public String user() {
        return property("user");
    }

    public Optional<Path> passwordFile() {
        return passwordFile;
    }

    public String database() {
        return property("PGDBNAME");
    }

    public boolean hasSeveralServers() {
        return servers.size() > 1;
    }

    /// What the driver is given; empty if the property is not set.
    String property(String name) {
        return properties.getProperty(name, "");
    }

    /// Hosts, ports and database, without options and credentials, for messages and logs.
    @Override
    public String toString() {
        return servers.stream().map(PostgresHost::toString).collect(Collectors.joining(",")) + "/" + database();
    }

    /// Takes the settings of Postgres out of `options` and `currentSchema`, so that each transaction can set them
    /// itself. The driver would send them at the login, where PgBouncer refuses or drops them.
    private static final class ServerSettings {
        /// Other names stay in `options`. Some can be set only at the login, and proxies route by names of their own.
        /// Behind PgBouncer, the operator sets such a name with `ALTER ROLE … SET`.
        private static final Set<String> FOR_TRANSACTIONS = Set.of(
                "search_path", "role", "statement_timeout", "lock_timeout", "idle_in_transaction_session_timeout",
                "synchronous_commit", "work_mem", "jit", "timezone", "default_tablespace");

        /// One switch with its argument. A backslash escapes a blank.
        private static final Pattern SWITCH = Pattern.compile("(?:-c\\s+)?(?:[^\\s\\\\]|\\\\.?)++");

        private static final Pattern SETTING = Pattern.compile("(?:-c\\s*|--)([\\w-]+)=(.*)");

        private ServerSettings() {}

        /// Removes the settings from the driver's properties, and returns them by name.
        static Map<String, String> takeFrom(Properties properties) {
            Map<String, String> settings = new LinkedHashMap<>();
            List<String> rest = new ArrayList<>();
            Matcher each = SWITCH.matcher(properties.getProperty("options", ""));
            while (each.find()) {
                Matcher setting = SETTING.matcher(each.group());
                String name = setting.matches() ? setting.group(1).replace('-', '_').toLowerCase(Locale.ROOT) : "";
                if (FOR_TRANSACTIONS.contains(name)) {
                    settings.put(name, setting.group(2).replaceAll("\\\\(.)", "$1"));
                } else {
                    rest.add(each.group());
                }
            }
            properties.remove("options");
            if (!rest.isEmpty()) {
                properties.setProperty("options", String.join(" ", rest));
            }
            if (properties.remove("currentSchema") instanceof String schema) {
                settings.put("search_path", schema);
            }
            return settings;
        }
    }
}
