package io.openwit.postgres.address;

import static io.openwit.postgres.address.PostgresAddressException.malformed;
import static io.openwit.postgres.address.PostgresAddressException.ofOption;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;

/// One of the servers that a connection string lists.
///
/// @param host the name that the server's certificate must have; an IPv6 address is in brackets
/// @param address connected to instead of the host; empty if the host is looked up
record PostgresHost(String host, int port, String address) {
    private static final int DEFAULT_PORT = 5432;

    /// Reads the lists in `host`, `hostaddr` and `port`. A single port counts for all hosts.
    static List<PostgresHost> allOf(Properties options) throws PostgresAddressException {
        List<String> addresses = PostgresConnectionString.parts(',', options.getProperty("hostaddr", ""));
        List<String> hosts =
                PostgresConnectionString.parts(',', options.getProperty("host", String.join(",", addresses)));
        List<String> ports = PostgresConnectionString.parts(',', options.getProperty("port", ""));
        if (options.containsKey("hostaddr") && addresses.size() != hosts.size()) {
            throw ofOption("hostaddr", "needs one address for each host");
        }
        if (ports.size() != 1 && ports.size() != hosts.size()) {
            throw ofOption("port", "needs one port, or one for each host");
        }
        List<PostgresHost> servers = new ArrayList<>();
        for (int i = 0; i < hosts.size(); i++) {
            servers.add(new PostgresHost(
                    host(hosts.get(i).strip()),
                    port(ports.get(i % ports.size()).strip()),
                    address(addresses.get(i % addresses.size()).strip())));
        }
        return servers;
    }

    private static String host(String text) throws PostgresAddressException {
        if (text.isEmpty()) {
            throw malformed("it names no host, and Unix sockets are not supported");
        } else if (text.startsWith("/") || text.startsWith("@")) {
            throw ofOption("host", "names a Unix socket, which is not supported: use TCP, such as host=localhost");
        } else if (text.matches("[\\p{L}\\p{N}_.-]+")) {
            return text;
        } else if (text.matches("\\[?[0-9a-fA-F.]*:[0-9a-fA-F.]*:[0-9a-fA-F:.]*(%[\\w.-]+)?]?")) {
            return "[" + text.replaceAll("[\\[\\]]", "") + "]";
        }
        throw malformed("a host is neither a name nor an address");
    }

    private static int port(String text) throws PostgresAddressException {
        int port = text.isEmpty() ? DEFAULT_PORT : text.matches("[0-9]{1,5}") ? Integer.parseInt(text) : 0;
        if (port < 1 || port > 65_535) {
            throw malformed("a port is no number from 1 to 65535");
        }
        return port;
    }

    private static String address(String text) throws PostgresAddressException {
        try {
            return text.isEmpty() ? text : InetAddress.ofLiteral(text).getHostAddress();
        } catch (IllegalArgumentException _) {
            throw ofOption("hostaddr", "needs IP addresses");
        }
    }

    /// Whether the connection stays on this machine. A name is not looked up, because its address can change.
    boolean isLoopback() {
        String target = address.isEmpty() ? host : address;
        try {
            return target.equalsIgnoreCase("localhost") || InetAddress.ofLiteral(target).isLoopbackAddress();
        } catch (IllegalArgumentException _) {
            return false; // a name
        }
    }

    @Override
    public String toString() {
        return port == DEFAULT_PORT ? host : host + ":" + port;
    }
}
