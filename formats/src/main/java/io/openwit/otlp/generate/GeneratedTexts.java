package io.openwit.otlp.generate;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.stream.IntStream;

/// The texts in the rows of all signals, encoded once. They describe a small web shop.
///
/// As in real telemetry, some attributes have few values (methods, routes) and some have many (addresses, users,
/// paths).
final class GeneratedTexts {
    static final byte[] LOAD_SEQ = utf8("load.seq");
    static final byte[] CLIENT_ADDRESS = utf8("client.address");
    static final byte[] USER_ID = utf8("user.id");
    static final byte[] DURATION = utf8("duration_ms");
    static final byte[] URL_PATH = utf8("url.path");

    static final byte[][] METHOD =
            GeneratedAttributeWriter.prepared("http.request.method", "GET", "GET", "GET", "GET", "POST", "POST", "PUT",
                    "DELETE");
    static final byte[][] ROUTE = GeneratedAttributeWriter.prepared(
            "http.route", "/", "/login", "/logout", "/cart", "/cart/{item}", "/checkout", "/orders", "/orders/{order}",
            "/orders/{order}/items", "/products", "/products/{product}", "/products/{product}/reviews", "/search",
            "/users/{user}", "/users/{user}/addresses", "/users/{user}/orders", "/payments", "/payments/{payment}",
            "/shipments", "/shipments/{shipment}", "/shipments/{shipment}/events", "/recommendations", "/ads",
            "/quotes", "/currencies", "/inventory", "/inventory/{warehouse}", "/coupons/{coupon}", "/health", "/ready",
            "/metrics", "/assets/{file}");
    static final byte[][] STATUS_CODE = IntStream.of(200, 201, 204, 304, 404, 429, 500, 503)
            .mapToObj(code -> GeneratedAttributeWriter.prepared("http.status_code", code))
            .toArray(byte[][]::new);
    static final byte[][] SERVER_ADDRESS = GeneratedAttributeWriter.prepared(
            "server.address", "api.eu-west-1.shop.example", "api.us-east-1.shop.example",
            "db-0.orders.svc.cluster.local", "db-1.orders.svc.cluster.local", "cache.sessions.svc.cluster.local",
            "kafka-2.events.svc.cluster.local");
    static final byte[][] USER_AGENT = GeneratedAttributeWriter.prepared(
            "user_agent.original", "Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Firefox/140.0",
            "Mozilla/5.0 (iPhone; CPU iPhone OS 26_0 like Mac OS X)", "okhttp/5.5.0", "curl/8.14.1",
            "Mozilla/5.0 (Windows NT 10.0; Win64; x64) Chrome/150.0.0.0", "Go-http-client/2.0");
    static final byte[][] PROTOCOL_VERSION =
            GeneratedAttributeWriter.prepared("network.protocol.version", "1.1", "2", "2", "3");

    /// The fixed parts of a log line: before the request's id, between the id and a number, and after the number.
    record Line(byte[] opening, byte[] middle, byte[] ending) {}

    /// The most common lines come first. Only the last two are not ASCII.
    static final Line[] LINES = lines();

    private static final String[] SERVICES = {
        "frontend", "checkout", "cart", "payment", "shipping", "product-catalog", "recommendation", "currency"
    };

    /// The contents of `Resource`, one for each service and instance.
    static final byte[][] RESOURCES = resources();

    /// The pod of each resource.
    static final byte[][] POD = GeneratedAttributeWriter.prepared("k8s.pod.name", pods());

    /// The content of `InstrumentationScope`.
    static final byte[] SCOPE = scope();

    private static final byte[] TEN = utf8("10");
    private static final byte[][] DOT_AND_BYTE =
            IntStream.range(0, 256).mapToObj(value -> utf8("." + value)).toArray(byte[][]::new);

    private GeneratedTexts() {}

    static byte[] utf8(String text) {
        return text.getBytes(UTF_8);
    }

    /// Writes an IPv4 address without length and tag: 10 and the lowest three bytes of `address`.
    static void writeAddress(ReverseProtobufWriter out, int address) {
        out.raw(DOT_AND_BYTE[address & 0xFF]);
        out.raw(DOT_AND_BYTE[address >>> 8 & 0xFF]);
        out.raw(DOT_AND_BYTE[address >>> 16 & 0xFF]);
        out.raw(TEN);
    }

    private static Line[] lines() {
        String[] openings = {
            "request completed for customer ",
            "connection pool is near its limit, waiting for a free connection on behalf of session ",
            "payment was authorised by the provider and is captured in the background, reference ",
            "cache entry has expired and is loaded again from the primary database, key ",
            "retrying after a transient failure of the upstream service, correlation ",
            "scheduled shipment with carrier and notified the warehouse about order ",
        };
        String[] foreignOpenings = {
            "Bestellung wurde übernommen und an das Lager in Köln weitergegeben, Vorgang ",
            "推荐服务没有及时响应，使用默认结果, request ",
        };
        String[] middles = {
            " in the checkout flow; the basket held several items and a coupon was applied, total in cents ",
            " after two attempts, the circuit breaker stays closed and the queue drains, messages waiting ",
            " (feature flag new-pricing is on for this tenant), rows read from the replica ",
            " with the result stored in the session and written through to the cache, bytes ",
        };
        String[] endings = {
            "; see the linked trace for the calls that were made downstream",
            "; no action is needed",
            "; the caller was told to come again later and has been put on the watch list",
            "; took longer than the 95th percentile of the last five minutes",
        };
        Line[] lines = new Line[32];
        for (int i = 0; i < lines.length; i++) {
            int foreign = i - lines.length + foreignOpenings.length;
            String opening = foreign < 0 ? openings[i % openings.length] : foreignOpenings[foreign];
            String middle = middles[i % middles.length];
            String ending = endings[i / middles.length % endings.length];
            lines[i] = new Line(utf8(opening), utf8(middle), utf8(ending));
        }
        return lines;
    }

    private static String[] pods() {
        String[] names = new String[RESOURCES.length];
        for (int i = 0; i < names.length; i++) {
            int service = i % SERVICES.length;
            String deployment = Long.toString(RowRandom.mix(service + 1) >>> 24, 36);
            names[i] = SERVICES[service] + "-" + deployment + "-" + Long.toString(RowRandom.mix(~i) >>> 44, 36);
        }
        return names;
    }

    private static byte[][] resources() {
        String[] languages = {"nodejs", "go", "dotnet", "java", "rust", "go", "python", "cpp"};
        byte[][] resources = new byte[SERVICES.length * 3][];
        for (int i = 0; i < resources.length; i++) {
            int service = i % SERVICES.length;
            ReverseProtobufWriter out = new ReverseProtobufWriter(1_024);
            out.string(1, GeneratedAttributeWriter.prepared("telemetry.sdk.language", languages[service]));
            String host = "node-" + i / SERVICES.length + ".eu-west-1.compute.internal";
            out.string(1, GeneratedAttributeWriter.prepared("host.name", host));
            out.string(1, GeneratedAttributeWriter.prepared("deployment.environment.name", "production"));
            out.string(1,
                    GeneratedAttributeWriter.prepared("service.instance.id",
                            SERVICES[service] + "-" + i / SERVICES.length));
            out.string(1, GeneratedAttributeWriter.prepared("service.version", "1." + service + ".0"));
            out.string(1, GeneratedAttributeWriter.prepared("service.namespace", "shop"));
            out.string(1, GeneratedAttributeWriter.prepared("service.name", SERVICES[service]));
            resources[i] = out.copy();
        }
        return resources;
    }

    private static byte[] scope() {
        ReverseProtobufWriter out = new ReverseProtobufWriter(64);
        out.string(2, utf8("1.0"));
        out.string(1, utf8("io.openwit.load"));
        return out.copy();
    }
}
