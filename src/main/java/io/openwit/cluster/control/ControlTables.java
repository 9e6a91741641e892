package io.openwit.cluster.control;

import io.openwit.base.model.DrainOrder;
import io.openwit.base.model.NodeId;
import io.openwit.base.postgres.MetadataDatabase;
import io.openwit.base.postgres.MetastoreConfigException;
import java.io.IOException;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.time.Duration;
import java.util.Map;

/// The Postgres tables of the control plane. Thread-safe.
public final class ControlTables implements ControlStore {
    /// `clock_timestamp()` is the time after the wait for the row's lock, unlike `now()`. A lease that ends far
    /// later than a new one was given while the clock was ahead.
    private static final String LEASE = """
            insert into openwit_control_lease as lease (holder, term, ends_at)
            values (?, ? + 1, clock_timestamp() + ? * interval '1 millisecond')
            on conflict (one) do update
            set holder = excluded.holder,
                term = case when lease.holder = excluded.holder and lease.ends_at > clock_timestamp()
                        and lease.term >= ? then lease.term
                    else greatest(lease.term + 1, excluded.term) end,
                ends_at = clock_timestamp() + ? * interval '1 millisecond'
            where lease.holder = excluded.holder or lease.ends_at <= clock_timestamp()
               or lease.ends_at > excluded.ends_at + interval '1 minute'""";

    private final MetadataDatabase database;
    private final DrainTables drains;

    public ControlTables(MetadataDatabase database) {
        this.database = database;
        drains = new DrainTables(database);
    }

    @Override
    public Lease lease(String candidate, long above, Duration length) throws IOException {
        prepare();
        return database.changeAndAsk(connection -> {
            try (PreparedStatement upsert = connection.prepareStatement(LEASE)) {
                upsert.setString(1, candidate);
                upsert.setLong(2, above);
                upsert.setLong(3, length.toMillis());
                upsert.setLong(4, above);
                upsert.setLong(5, length.toMillis());
                upsert.executeUpdate();
            }
            try (PreparedStatement select =
                    connection.prepareStatement("select holder, term from openwit_control_lease");
                    ResultSet rows = select.executeQuery()) {
                rows.next();
                return new Lease(rows.getString(1), rows.getLong(2));
            }
        });
    }

    @Override
    public void release(String candidate) throws IOException {
        prepare();
        database.change(connection -> {
            try (PreparedStatement update = connection.prepareStatement(
                    "update openwit_control_lease set ends_at = clock_timestamp() where holder = ?")) {
                update.setString(1, candidate);
                update.executeUpdate();
            }
        });
    }

    @Override
    public Map<NodeId, DrainOrder> orders() throws IOException {
        prepare();
        return drains.orders();
    }

    @Override
    public DrainOrder drain(NodeId node, boolean wanted, DrainOrder after) throws IOException {
        prepare();
        return drains.drain(node, wanted, after);
    }

    @Override
    public void restore(NodeId node, DrainOrder order) throws IOException {
        prepare();
        drains.restore(node, order);
    }

    private void prepare() throws IOException {
        try {
            database.prepare();
        } catch (MetastoreConfigException e) {
            throw new IOException(e.getMessage(), e);
        }
    }
}
