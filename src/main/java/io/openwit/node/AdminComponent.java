package io.openwit.node;

import io.openwit.admin.AdminApi;
import io.openwit.admin.AdminConfig;
import io.openwit.admin.AdminPath;
import io.openwit.admin.AdminServer;
import io.openwit.admin.ConsolePage;
import io.openwit.admin.NodeStatus;
import io.openwit.admin.api.ArchiveSizes;
import io.openwit.admin.api.BatchPages;
import io.openwit.admin.api.ClusterPage;
import io.openwit.admin.api.Credentials;
import io.openwit.admin.api.ImportPages;
import io.openwit.admin.api.KafkaPages;
import io.openwit.admin.api.KeptLetters;
import io.openwit.admin.api.LetterPrinter;
import io.openwit.admin.api.RefusedBatches;
import io.openwit.admin.api.RefusedInput;
import io.openwit.admin.api.RepairPage;
import io.openwit.admin.api.SchemaPage;
import io.openwit.admin.api.SqlAnswers;
import io.openwit.admin.console.rejects.RejectPages;
import io.openwit.admin.console.tail.TailPage;
import io.openwit.base.disk.FileDisk;
import io.openwit.base.keys.NodeSettings;
import io.openwit.base.model.MemberState;
import io.openwit.base.model.NodeId;
import io.openwit.base.process.CommandException;
import io.openwit.base.process.ProcessSettings;
import io.openwit.base.process.Wiring;
import io.openwit.cluster.OtherStorage;
import io.openwit.config.AdminSettings;
import io.openwit.follower.archive.ArchiveReader;
import io.openwit.follower.metastore.BatchFinder;
import io.openwit.gateway.access.Tokens;
import io.openwit.storage.StorageNode;
import io.openwit.storage.lake.Lake;
import io.openwit.storage.lake.repair.LakeRepair;
import io.openwit.storage.publish.LakeWatch;
import io.openwit.wal.ingest.IngestSettings;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/// Connects the admin port to the components of this process.
///
/// The gateway and Kafka start after the port has opened, so their pages can be added at any time. All other pages are
/// added before [#showPages].
final class AdminComponent {
    private final Wiring wiring;
    private final ErasureComponent erasure;
    private final List<KeptLetters> letters = new ArrayList<>();
    private Optional<AdminApi.Batches> batches = Optional.empty();
    private Optional<StorageComponent> storage = Optional.empty();
    private volatile Optional<Supplier<String>> operators = Optional.empty();
    private Optional<AdminServer> server = Optional.empty();
    private volatile Optional<AdminApi.Schemas> schemas = Optional.empty();
    private final Map<AdminPath, ConsolePage> console = new ConcurrentHashMap<>();
    private Optional<RejectPages> rejects = Optional.empty();
    private volatile Optional<KafkaDoor> kafka = Optional.empty();

    AdminComponent(Wiring wiring, ErasureComponent erasure) {
        this.wiring = wiring;
        this.erasure = erasure;
    }

    void show(StorageComponent own) {
        storage = Optional.of(own);
        show(AdminPath.LAKE_IMPORT, _ -> new ImportPages(own.node().lakeImport(), wiring.telemetry()).order());
        show(AdminPath.LAKE_IMPORT_STATE, _ -> new ImportPages(own.node().lakeImport(), wiring.telemetry()).state());
    }

    void show(IngestComponent ingest) {
        batches = Optional.of(new BatchPages(new BatchFinder(ingest.metadata().database())));
        LetterPrinter printer = new LetterPrinter();
        ingest.letters().forEach(kind -> letters.add(new RefusedBatches(kind, printer)));
        show(AdminPath.TAIL, new TailPage(ingest.node().wal(), ingest.node().fingerprintKey(), wiring.clocks(),
                Runtime.getRuntime().availableProcessors()));
    }

    void show(RefusedInput refused) {
        letters.addAll(refused.letters());
    }

    void show(GatewayComponent gateway) {
        schemas = Optional.of(new SchemaPage(gateway.gateway().schemas()));
        RejectPages pages = rejects.orElseThrow();
        pages.follow(gateway.gateway().dryRun(), gateway::config);
        show(AdminPath.RULES, pages.rules());
        show(AdminPath.TRY_RULES, pages.trial());
    }

    void show(KafkaDoor door) {
        kafka = Optional.of(door);
    }

    /// May be called at any time.
    void show(AdminPath path, ConsolePage page) {
        console.put(path, page);
    }

    /// Opens the port. Until [#showPages] it serves only metrics and health.
    ///
    /// @param clients empty without authentication
    void open(Credentials credentials, Optional<Tokens> clients, ClusterComponent cluster) throws CommandException {
        operators = credentials.ofOperators();
        AdminConfig config = AdminConfig.of(
                wiring.get(AdminSettings.ADMIN_BIND),
                wiring.get(AdminSettings.ADMIN_PORT),
                wiring.get(ProcessSettings.PROMETHEUS))
                .with(credentials.ofScrapers(), wiring.tls().door(AdminSettings.ADMIN_TLS))
                .withHosts(hosts());
        AdminServer opening = AdminServer.ofStartingNode(
                config, api(credentials, clients, cluster), wiring.telemetry(), wiring.virtualThreads());
        server = Optional.of(opening);
        wiring.doors().open("admin", AdminSettings.ADMIN_PORT, config.bind(), config.port(), () -> {
            opening.start();
            return opening.port();
        });
    }

    void showPages(Credentials credentials, Optional<Tokens> clients, ClusterComponent cluster) {
        if (!letters.isEmpty()) {
            RejectPages pages = new RejectPages(letters, wiring.config(), wiring.clocks());
            rejects = Optional.of(pages);
            show(AdminPath.LETTER_GROUPS, pages.groups());
            show(AdminPath.LETTER_EXAMPLE, pages.example());
        }
        server.orElseThrow().serve(api(credentials, clients, cluster));
    }

    /// A second call does nothing.
    void close() {
        server.ifPresent(AdminServer::close);
    }

    private AdminApi api(Credentials credentials, Optional<Tokens> clients, ClusterComponent cluster) {
        return new AdminApi(
                () -> status(cluster),
                (certificateName, header) -> credentials.viewer(clients, operators, certificateName, header),
                batches,
                storage.map(own -> queries(own.node(), cluster)),
                List.copyOf(letters),
                () -> kafka.flatMap(KafkaDoor::status).map(status -> KafkaPages.of(wiring.config(), status)),
                () -> schemas,
                page(cluster),
                erasure.pages(),
                path -> Optional.ofNullable(console.get(path)));
    }

    void show(StorageNode own, Lake lake) {
        LakeRepair repair = new LakeRepair(lake, own.foreignBatches(), wiring.virtualThreads(), wiring.clocks());
        show(AdminPath.LAKE_REPAIR, _ -> {
            // This node may not have noticed the restore yet.
            own.lakeWatch().ifPresent(LakeWatch::round);
            return RepairPage.of(repair.run());
        });
    }

    private SqlAnswers queries(StorageNode own, ClusterComponent cluster) {
        NodeId self = wiring.get(NodeSettings.NODE_ID_KEY);
        OtherStorage others = new OtherStorage(self, cluster.members(), own::otherEndpoints);
        return new SqlAnswers(own.sql(), own.hasLake() ? Optional::empty : others::warning);
    }

    private ClusterPage page(ClusterComponent cluster) {
        NodeId self = wiring.get(NodeSettings.NODE_ID_KEY);
        ArchiveReader own = new ArchiveReader(new FileDisk(), wiring.directory().resolve("archive"));
        return new ClusterPage(
                self, cluster::view, cluster::isOutOfReach, cluster.drain(), cluster.store(), cluster::wakeControl,
                new ArchiveSizes(self, own, wiring.directory().path(), cluster.archives()));
    }

    private Set<String> hosts() {
        Set<String> hosts = new HashSet<>(wiring.get(AdminSettings.ADMIN_ALLOWED_HOSTS));
        hosts.add(wiring.get(AdminSettings.ADMIN_BIND));
        hosts.add(wiring.get(NodeSettings.NODE_ID_KEY).value());
        return hosts;
    }

    boolean hasStorage() {
        return storage.isPresent();
    }

    NodeStatus status(ClusterComponent cluster) {
        MemberState state = cluster.state().state();
        return new NodeStatus(
                state == MemberState.READY,
                state.label(),
                cluster.drain().explain(),
                wiring.get(NodeSettings.NODE_ID_KEY).value(),
                wiring.role().label(),
                wiring.doors().addresses(),
                wiring.get(IngestSettings.WAL_SYNC));
    }
}
