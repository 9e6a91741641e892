package io.openwit.cli.bench;

import io.openwit.base.model.TenantId;
import io.openwit.cli.load.LoadOptions;
import java.util.Locale;
import java.util.stream.IntStream;

/// A kind of client, as `bench peers` imitates it. A process gets the shapes in the order of these constants.
public enum BenchClientKind {
    /// [#LARGE] from the moment at which the sources open.
    COLD(1_000, 8, "large, just started"),
    LARGE(1_000, 8, "1,000 rows a request"),
    GZIP(1_000, 8, "large, compressed"),
    SDK(50, 64, "50 rows a request"),
    TINY(5, 128, "5 rows a request"),
    PACED(1_000, 8, "100,000 rows/s"),
    /// Only OpenWit gets this shape, because the peers ignore its header for the tenant.
    TENANTS(10, 128, "1,000 tenants"),
    /// Gets a process of its own, because the other shapes leave compiled code and used memory behind.
    QUIET(20, 16, "1,000 rows/s");

    private static final int PACED_ROWS_PER_SECOND = 100_000;
    private static final int QUIET_ROWS_PER_SECOND = 1_000;
    private static final int TENANT_COUNT = 1_000;

    private final int rowsPerRequest;
    private final int connections;
    private final String caption;

    BenchClientKind(int rowsPerRequest, int connections, String caption) {
        this.rowsPerRequest = rowsPerRequest;
        this.connections = connections;
        this.caption = caption;
    }

    String label() {
        return name().toLowerCase(Locale.ROOT);
    }

    /// A few words that explain the label.
    String caption() {
        return caption;
    }

    LoadOptions applyTo(LoadOptions options) {
        options.rowsPerRequest(rowsPerRequest).connections(connections);
        return switch (this) {
            case COLD, LARGE, SDK, TINY -> options;
            case GZIP -> options.gzip(true);
            case PACED -> options.rowsPerSecond(PACED_ROWS_PER_SECOND);
            case QUIET -> options.rowsPerSecond(QUIET_ROWS_PER_SECOND);
            case TENANTS ->
                options.tenants(IntStream.range(0, TENANT_COUNT).mapToObj(i -> new TenantId("t" + i)).toList());
        };
    }
}
