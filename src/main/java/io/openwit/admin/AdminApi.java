package io.openwit.admin;

import io.openwit.base.deadletter.Redriven;
import io.openwit.base.model.BatchId;
import io.openwit.base.model.Signal;
import io.openwit.base.model.TenantId;
import java.io.IOException;
import java.io.OutputStream;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The data behind the admin address, as the node provides it. Its methods are called on virtual threads, by several at
/// once.
///
/// @param viewers identifies the caller of a request
/// @param batches empty on a node that keeps no metadata
/// @param queries empty on a node without storage
/// @param letters one element for each kind of dead letter on this node; empty if the node refuses nothing
/// @param kafka empty if the node reads no topic
/// @param schemas empty if the node has no gateway
/// @param cluster a node that belongs to no cluster sees itself
/// @param console empty for a path whose part this node lacks
public record AdminApi(
        Supplier<NodeStatus> status,
        Viewers viewers,
        Optional<Batches> batches,
        Optional<Queries> queries,
        List<Letters> letters,
        Supplier<Optional<KafkaPage>> kafka,
        Supplier<Optional<Schemas>> schemas,
        Cluster cluster,
        Erasing erasing,
        Function<AdminPath, Optional<ConsolePage>> console) {
    /// A caller, and the rows that it may see.
    ///
    /// @param tenant empty if the caller may see the rows of all tenants
    public record Viewer(Optional<TenantId> tenant) {
        public static final Viewer EVERYTHING = new Viewer(Optional.empty());

        public boolean maySee(@Nullable TenantId other) {
            return tenant.isEmpty() || tenant.get().equals(other);
        }
    }

    /// Identifies the caller of a request by its headers, or by its certificate.
    @FunctionalInterface
    public interface Viewers {
        /// @param certificateName common name of the caller's certificate; empty if it has shown none
        /// @param header returns the value of a header, or null if there is none
        /// @return empty if the request has no valid token or certificate, but needs one
        Optional<Viewer> find(Optional<String> certificateName, Function<String, @Nullable String> header);
    }

    /// One item to show, such as a batch.
    ///
    /// @param tenant null if the tenant is unknown; only a caller who may see everything sees the item then
    /// @param fields in the order in which they are shown: text, numbers, booleans, null, lists and maps
    public record BatchPage(@Nullable TenantId tenant, Map<String, @Nullable Object> fields) {}

    /// Finds batches.
    public interface Batches {
        /// @return empty if the batch is not known
        /// @throws IOException the metadata cannot be reached
        Optional<BatchPage> find(BatchId id) throws IOException;

        /// Searches for batches, and returns the newest.
        ///
        /// @param wanted by name: `tenant`, `from`, `to`, `state`, `limit`; a missing one does not restrict the search
        /// @throws IllegalArgumentException a value is malformed; the message says which
        /// @throws IOException the metadata cannot be reached
        List<Map<String, @Nullable Object>> search(Map<String, String> wanted) throws IOException;
    }

    /// The status of the Kafka door.
    ///
    /// @param fields of the whole door
    /// @param partitions each with the tenant of its records, or null if each record names its own
    public record KafkaPage(Map<String, @Nullable Object> fields, List<BatchPage> partitions) {}

    /// The attributes that rows have had since the start of the node.
    @FunctionalInterface
    public interface Schemas {
        /// The keys with their types, for people and programs.
        Map<String, @Nullable Object> of(TenantId tenant, Signal signal);
    }

    /// The members of the cluster.
    public interface Cluster {
        /// The members with their state, their load and their share of the rows.
        Map<String, @Nullable Object> page();

        /// Empties a node, or lets it take work again. Does not wait until it is empty.
        ///
        /// @param node its name, or blank for the node that is asked
        /// @throws IllegalArgumentException no such node is known, or this node cannot do it; the message says why
        /// @throws IOException Postgres cannot be reached, or a disk failed; nothing has changed
        void drain(String node, boolean wanted) throws IOException;

        /// The `days` and `bytes` of a node's archive.
        ///
        /// @param node its name, or blank for the node that is asked
        /// @throws IllegalArgumentException this node cannot know that archive; the message says why
        /// @throws IOException Postgres cannot be reached, or a disk failed
        Map<String, @Nullable Object> archive(String node) throws IOException;
    }

    /// The erasure of tenants on this node.
    public interface Erasing {
        /// What an erasure would delete, and the other processes that may have rows of the tenant.
        Map<String, @Nullable Object> plan(TenantId tenant) throws IOException;

        /// Begins an erasure, and returns its [#state]. Does not wait for its end.
        ///
        /// @param id the same for all nodes that get the order; may be empty
        /// @param watch as the [#plan] gave it before the first cut; empty if the order is not to be checked against it
        /// @param ingestNodes a line for each one that gets the order: its name, and its cut if it has made one
        /// @param isHeld as for [#hold]
        /// @param client the operator's address
        /// @throws IllegalArgumentException the id or a line is malformed
        /// @throws IOException the order cannot be recorded, or would take later rows; nothing has changed
        Map<String, @Nullable Object> order(
                TenantId tenant, String id, String watch, String ingestNodes, boolean isHeld, String client)
                throws IOException;

        /// Keeps refusing the new rows of an erased tenant for a while, or ends that.
        void hold(TenantId tenant, boolean isHeld);

        /// How far the tenant's last erasure has come.
        Map<String, @Nullable Object> state(TenantId tenant);
    }

    /// The dead letters of one kind.
    public interface Letters {
        /// The output that these letters belong to; empty for all other kinds.
        default Optional<String> output() {
            return Optional.empty();
        }

        /// The newest letters that a viewer may see. Each has the `id` that the other methods take.
        List<Map<String, @Nullable Object>> newest(Viewer viewer, int limit) throws IOException;

        /// Whether a letter with this id exists that the viewer may see. The id of a batch names its letters of all
        /// kinds.
        boolean has(String id, Viewer viewer) throws IOException;

        /// Writes one letter as lines of JSON.
        ///
        /// @throws IOException the letter cannot be read, or `out` failed
        void show(String id, OutputStream out) throws IOException;

        /// Sends letters again, and waits for the answers. Accepted letters are removed.
        ///
        /// @param ids that the viewer may see; empty for all of them
        /// @throws IOException the receiver cannot be reached; letters without an answer stay
        Redriven redrive(List<String> ids, Viewer viewer) throws IOException, InterruptedException;

        /// Moves a batch that waits to be delivered to the dead letters.
        ///
        /// @return whether it was moved; false if no batch with this id waits that the viewer may see
        /// @throws IOException the batch cannot be moved; the message says why
        default boolean setAside(String id, Viewer viewer) throws IOException, InterruptedException {
            return false;
        }
    }

    /// The format of a query's rows.
    public enum Format {
        /// One array of objects.
        JSON("application/json"),
        /// A line of names, then one line for each row.
        CSV("text/csv; charset=utf-8"),
        /// CSV in which no text is a formula.
        SPREADSHEET("text/csv; charset=utf-8"),
        /// Aligned columns, for people.
        TABLE("text/plain; charset=utf-8");

        private final String contentType;

        Format(String contentType) {
            this.contentType = contentType;
        }

        String contentType() {
            return contentType;
        }

        static Optional<Format> of(String name) {
            return switch (name) {
                case "json" -> Optional.of(JSON);
                case "csv" -> Optional.of(CSV);
                case "spreadsheet" -> Optional.of(SPREADSHEET);
                case "table" -> Optional.of(TABLE);
                default -> Optional.empty();
            };
        }
    }

    /// Runs SQL queries.
    @FunctionalInterface
    public interface Queries {
        /// The header of a response that has a warning about its answer.
        String WARNING_HEADER = "X-OpenWit-Warning";

        /// Runs one statement.
        ///
        /// @param out takes the answer while the query runs
        /// @param warnings takes at most one warning about the answer, before `out` takes anything
        /// @throws QueryRefusedException there is no answer, or only a part of it
        /// @throws IOException `out` failed
        void query(String sql, Viewer viewer, Format format, Appendable out, Consumer<String> warnings)
                throws QueryRefusedException, IOException;
    }
}
