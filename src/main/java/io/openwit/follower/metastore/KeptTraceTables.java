package io.openwit.follower.metastore;

import com.google.common.primitives.ImmutableLongArray;
import io.openwit.base.model.ClasspathText;
import io.openwit.base.model.Member;
import io.openwit.base.model.NodeId;
import io.openwit.base.postgres.MetadataDatabase;
import io.openwit.base.postgres.MetastoreConfigException;
import io.openwit.base.postgres.SqlWithParameters;
import io.openwit.follower.traces.KeptTraceBlock;
import io.openwit.follower.traces.KeptTraceStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// The kept traces of one output in Postgres. See `db/kept_traces.sql`. One thread at a time calls it.
public final class KeptTraceTables implements KeptTraceStore {
    private static final String CREATE = ClasspathText.read("/db/kept_traces.sql");

    /// A node that is silent for this long keeps no blocks. If it returns, it sends its backlog whole.
    private static final String LONG_SILENT = "reported < now() - interval '1 day'";

    private static final String COLUMNS = "position, noted_nanos, needed_nanos, stopped";

    private static final String REPORT = "insert into openwit_kept_trace_nodes (output, node, " + COLUMNS + """
            , reported) values (?, ?, ?, ?, ?, ?, now())
            on conflict (output, node) do update set position = excluded.position, noted_nanos = excluded.noted_nanos,
            needed_nanos = excluded.needed_nanos, stopped = excluded.stopped, reported = now()""";

    /// These also clean up after outputs that no node has any more.
    private static final String FORGET = """
            delete from openwit_kept_traces b using (
                select output, min(needed_nanos) filter (where not %1$s) as needed
                from openwit_kept_trace_nodes group by output) n
            where b.output = n.output and (n.needed is null or b.to_nanos < n.needed);
            delete from openwit_kept_trace_nodes n where %1$s
            and not exists (select from openwit_kept_traces b where b.output = n.output and b.node = n.node)"""
            .formatted(LONG_SILENT);

    private final MetadataDatabase database;
    private final NodeId node;
    private final long epoch;
    private final String output;

    /// @param epoch of the node's present start; after a later one, all reports are refused
    public KeptTraceTables(MetadataDatabase database, NodeId node, long epoch, String output) {
        this.database = database;
        this.node = node;
        this.epoch = epoch;
        this.output = output;
    }

    @Override
    public Optional<Progress> own() throws IOException {
        try {
            database.prepare();
        } catch (MetastoreConfigException e) {
            throw new IOException(e.getMessage(), e);
        }
        return database.changeAndAsk(connection -> {
            if (!SqlWithParameters.of(connection, "select where to_regclass('openwit_kept_traces') is not null")
                    .hasRows()) {
                SqlWithParameters.execute(connection, CREATE);
            }
            String own = "select " + COLUMNS + " from openwit_kept_trace_nodes where output = ? and node = ? and not ";
            return SqlWithParameters.of(connection, own + LONG_SILENT, output, node.value())
                    .first(KeptTraceTables::progress);
        });
    }

    private static Progress progress(ResultSet row) throws SQLException {
        return new Progress(row.getLong(1), row.getLong(2), row.getLong(3), row.getBoolean(4));
    }

    @Override
    public List<Member> report(Optional<KeptTraceBlock> block, Progress progress) throws IOException {
        return database.changeAndAsk(connection -> {
            BatchTables.refuseStale(connection, node, epoch);
            if (block.isPresent()) {
                insert(connection, block.get());
            }
            SqlWithParameters.of(connection, REPORT, output, node.value(), progress.position(), progress.notedNanos(),
                    progress.neededNanos(), progress.hasStopped()).update();
            return SqlWithParameters.of(connection, "select " + COLUMNS + ", node, extract(epoch from now() - reported)"
                    + "::bigint from openwit_kept_trace_nodes where output = ?", output)
                    .list(row -> new Member(
                            new NodeId(row.getString(5)), progress(row), Duration.ofSeconds(row.getLong(6))));
        });
    }

    private void insert(Connection connection, KeptTraceBlock block) throws SQLException {
        ByteBuffer ids = ByteBuffer.allocate(block.ids().length() * Long.BYTES);
        block.ids().forEach(ids::putLong);
        SqlWithParameters.of(connection,
                "insert into openwit_kept_traces (output, node, from_nanos, to_nanos, ids, doubt)"
                        + " values (?, ?, ?, ?, ?, ?)",
                output, node.value(), block.fromNanos(), block.toNanos(), ids.array(), block.doubt()).update();
    }

    @Override
    public List<Numbered> blocks(NodeId of, long after, long fromNanos, long toNanos, int limit) throws IOException {
        return database.ask(connection -> SqlWithParameters.of(connection, """
                select number, from_nanos, to_nanos, ids, doubt from openwit_kept_traces
                where output = ? and node = ? and number > ? and to_nanos >= ? and from_nanos <= ?
                order by number limit ?""", output, of.value(), after, fromNanos, toNanos, limit)
                .list(row -> new Numbered(row.getLong(1),
                        new KeptTraceBlock(row.getLong(2), row.getLong(3), ids(row.getBytes(4)), row.getString(5)))));
    }

    private static ImmutableLongArray ids(byte[] bytes) {
        long[] ids = new long[bytes.length / Long.BYTES];
        ByteBuffer.wrap(bytes).asLongBuffer().get(ids);
        return ImmutableLongArray.copyOf(ids);
    }

    @Override
    public void forget() throws IOException {
        database.change(connection -> SqlWithParameters.execute(connection, FORGET));
    }
}
