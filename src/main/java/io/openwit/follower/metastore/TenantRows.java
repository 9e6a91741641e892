package io.openwit.follower.metastore;

import io.openwit.base.model.BatchId;
import io.openwit.base.model.NodeId;
import io.openwit.base.model.TenantId;
import io.openwit.base.postgres.MetadataDatabase;
import io.openwit.base.postgres.Sql;
import java.io.IOException;
import java.time.Instant;
import java.util.Set;

/// Counts and deletes what Postgres has about a tenant. Thread-safe.
public final class TenantRows {
    /// Limits the batches of one transaction, so that it ends long before the timeout of a statement.
    private static final int BATCHES_PER_TRANSACTION = 10_000;

    /// Counting stops here, because a tenant can have billions of batches.
    public static final int MAX_COUNTED = 1_000_000;

    private static final String DELETE_BATCHES = """
            with deleted as (
                delete from openwit_batches where (id, arrival) in (
                    select id, arrival from openwit_batches
                    where tenant = ?
                        and (node = ? and (epoch, sequence) <= (?, ?) or node <> all (?) and arrival <= ?)
                    limit ?)
                returning id),
            failures as (
                delete from openwit_batch_failures where split_part(id, '@', 1) in (select id from deleted))
            select count(*) from deleted""";

    private final MetadataDatabase database;

    /// The rows that one node deletes: its own, and those of nodes that cannot delete theirs because they are gone.
    ///
    /// @param cut the node's last batch before the erasure
    /// @param takingPart the nodes that delete their own rows, with this one
    /// @param at the time of the erasure, which is the cut for all other nodes
    public record Share(TenantId tenant, BatchId cut, Set<NodeId> takingPart, Instant at) {
        private String[] names() {
            return takingPart.stream().map(NodeId::value).toArray(String[]::new);
        }
    }

    public TenantRows(MetadataDatabase database) {
        this.database = database;
    }

    /// The tenant's batches of one node, at most [#MAX_COUNTED].
    public long countBatches(TenantId tenant, NodeId node) throws IOException {
        return database.ask(connection -> Sql.of(connection,
                "select count(*) from (select from openwit_batches where tenant = ? and node = ? limit ?) own",
                tenant.value(), node.value(), MAX_COUNTED).one(row -> row.getLong(1)));
    }

    /// Deletes some batches, with the messages of their failures.
    ///
    /// @return whether none is left
    public boolean deleteSomeBatches(Share share) throws IOException {
        // Fewer rows than the limit prove nothing, because another node may have deleted the same ones.
        return database.changeAndAsk(connection -> Sql.of(connection, DELETE_BATCHES,
                share.tenant.value(), share.cut.node().value(), share.cut.epoch(), share.cut.sequence(), share.names(),
                share.at, BATCHES_PER_TRANSACTION).one(row -> row.getLong(1) == 0));
    }

    /// Deletes the index of the tenant's archive files. The node's index writes the rows of later files again.
    public void deleteArchiveFiles(Share share) throws IOException {
        database.change(connection -> Sql.of(connection,
                "delete from openwit_archive_files where tenant = ? and (node = ? or node <> all (?))",
                share.tenant.value(), share.cut.node().value(), share.names()).update());
    }
}
