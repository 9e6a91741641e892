package io.openwit.handoff;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.openwit.model.BatchId;
import io.openwit.model.TenantId;
import io.openwit.wal.Frame;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BatchDestinationsTest {
    private static final long ARRIVAL = 1_700_000_000_000_000_000L;
    private static final Destination A = Destination.parse("a=grpc://10.0.0.1:9401");
    private static final Destination B = Destination.parse("b=grpc://10.0.0.2:9401");
    private static final Destination C = Destination.parse("c=grpc://10.0.0.3:9401");
    private static final List<TenantId> TENANTS =
            IntStream.range(0, 60).mapToObj(i -> new TenantId("tenant-" + i)).toList();

    @TempDir
    Path data;

    private FollowedLog log;

    @BeforeEach
    void open() throws IOException {
        log = new FollowedLog(data, new TestClocks(ARRIVAL));
    }

    @AfterEach
    void close() throws IOException {
        log.close();
    }

    @Test
    void anEndpointHasANameThatStaysWhenItsAddressChanges() {
        assertThat(Destination.parse("grpc://store-1.example:9402").name()).isEqualTo("store-1.example-9402");
        assertThat(Destination.parse("grpc://[::1]:9401").name()).isEqualTo("___1_-9401");
        assertThat(Destination.parse("old=grpc+tls://new:9401"))
                .isEqualTo(new Destination("old", new FlightEndpoint("new", 9401, true)));
        Destination inside = new Destination(Destination.ONLY, new FlightEndpoint("::1", 9401));
        assertThat(Destination.parse(inside.toString())).isEqualTo(inside).hasToString("handoff=grpc://[::1]:9401");
        assertThat(A.follower()).isEqualTo("handoff.a");
        assertThat(new Destination(Destination.ONLY, A.endpoint()).follower()).isEqualTo("handoff");
        assertThatIllegalArgumentException().isThrownBy(() -> Destination.parse("a/b=grpc://host:1"));
        assertThatIllegalArgumentException().isThrownBy(() -> Destination.parse("a=http://host:1"));
    }

    @Test
    void everyTenantHasOneEndpointAndANewOneTakesOnlyItsOwnShare() throws IOException {
        BatchDestinations two = log.destinations(A, B);
        Map<TenantId, Destination> before = new HashMap<>();
        TENANTS.forEach(tenant -> before.put(tenant, two.of(tenant)));
        assertThat(new HashSet<>(before.values())).containsExactlyInAnyOrder(A, B);

        appendOneOfEach();
        BatchDestinations three = log.destinations(C, B, A);

        assertThat(TENANTS).allSatisfy(tenant -> assertThat(three.of(tenant)).isIn(before.get(tenant), C));
        assertThat(TENANTS.stream().map(three::of)).contains(C);
    }

    @Test
    void aChangedListCountsFromThePositionAtWhichItCame() throws IOException {
        log.destinations(A, B);
        appendOneOfEach();
        log.restart();
        BatchDestinations destinations = log.destinations(C);
        appendOneOfEach();

        List<Frame> frames = log.frames();
        assertThat(frames).hasSize(2 * TENANTS.size());
        assertThat(frames.subList(0, TENANTS.size()))
                .allSatisfy(frame -> assertThat(destinations.of(frame)).isIn(A, B));
        assertThat(frames.subList(TENANTS.size(), frames.size()))
                .allSatisfy(frame -> assertThat(destinations.of(frame)).isEqualTo(C));
        assertThat(destinations.endpoints()).containsExactly(C, A, B);
        assertThat(destinations.isPresent(A)).isFalse();
        assertThat(destinations.firstOf(C).bytes()).isPositive();
    }

    @Test
    void aCopyThatAStartMadeOfWhatIsLostGoesWhereItsOriginalWould() throws IOException {
        log.destinations(A);
        BatchId id = log.append(TestBatches.logs(TENANTS.getFirst(), "a"));
        startAfterACrash();
        log.destinations(B);
        Files.delete(log.directory().resolve("000001.wal"));
        startAfterACrash();

        BatchDestinations destinations = log.destinations(B);

        assertThat(log.deliverAll(destinations, B)).isEmpty();
        assertThat(log.deliverAll(destinations, A)).containsExactly(id);
    }

    @Test
    void aRemovedEndpointIsForgottenOnceItHasAllItsBatches() throws IOException {
        log.destinations(A, B);
        appendOneOfEach();
        log.restart();
        BatchDestinations destinations = log.destinations(B);
        assertThat(destinations.endpoints()).containsExactly(B, A);
        log.deliverAll(destinations, B);
        log.restart();
        assertThat(log.destinations(B).endpoints()).containsExactly(B, A);

        log.deliverAll(destinations, A);
        log.restart();

        assertThat(log.destinations(B).endpoints()).containsExactly(B);
    }

    @Test
    void aRemovedEndpointWithoutABacklogIsForgottenAtOnce() throws IOException {
        log.deliverAll(log.destinations(A), A);
        appendOneOfEach();
        log.restart();
        log.deliverAll(log.destinations(A), A);
        log.restart();

        assertThat(log.destinations(B).endpoints()).containsExactly(B);
    }

    @Test
    void aReturningEndpointIsNotSentBatchesThatAnotherHas() throws IOException {
        log.destinations(A, B);
        appendOneOfEach();
        log.restart();
        BatchDestinations alone = log.destinations(B);
        assertThat(log.deliverAll(alone, A)).isNotEmpty();
        appendOneOfEach();
        log.deliverAll(alone, B);
        log.restart();
        BatchDestinations again = log.destinations(A, B);
        appendOneOfEach();
        Set<BatchId> ofB = new HashSet<>(log.deliverAll(again, B));
        // The node is killed before A has durably passed the batches that arrived while it was away.
        log.restart();

        List<BatchId> ofA = log.deliverAll(log.destinations(A, B), A);

        List<BatchId> last = log.ids().subList(2 * TENANTS.size(), 3 * TENANTS.size());
        assertThat(ofA).isNotEmpty().containsExactlyElementsOf(last.stream().filter(id -> !ofB.contains(id)).toList());
    }

    @Test
    void aCopyOfWhatWasLongDeliveredGoesToNobody() throws IOException {
        log.destinations(A);
        log.append(TestBatches.logs(TENANTS.getFirst(), "a"));
        startAfterACrash();
        assertThat(log.deliverAll(log.destinations(B), A)).hasSize(1);
        startAfterACrash();

        BatchDestinations destinations = log.destinations(B);

        assertThat(destinations.endpoints()).containsExactly(B);
        assertThat(log.deliverAll(destinations, B)).isEmpty();
    }

    @Test
    void theFirstListStartsAtTheHandoffPositionWithoutAnEndpointsFile() throws IOException {
        Destination only = new Destination(Destination.ONLY, A.endpoint());
        BatchDestinations before = log.destinations(only);
        appendOneOfEach();
        log.deliverAll(before, only);
        log.append(TestBatches.logs(TENANTS.getFirst(), "not delivered"));
        Files.delete(data.resolve("wal/endpoints.txt"));
        log.restart();

        BatchDestinations destinations = log.destinations(B, C);

        List<BatchId> delivered = log.deliverAll(destinations, B);
        delivered.addAll(log.deliverAll(destinations, C));
        assertThat(delivered).containsExactly(log.ids().getLast());
    }

    @Test
    void noBatchIsLostWhenTheEndpointsFileIsDeleted() throws IOException {
        BatchDestinations before = log.destinations(A, B);
        appendOneOfEach();
        List<BatchId> ofA = log.deliverAll(before, A);
        Files.delete(data.resolve("wal/endpoints.txt"));
        log.restart();

        BatchDestinations destinations = log.destinations(A);

        assertThat(log.deliverAll(destinations, A))
                .containsAll(log.ids().stream().filter(id -> !ofA.contains(id)).toList());
    }

    @Test
    void aLogThatBeginsAnewIsSharedFromItsBeginning() throws IOException {
        Files.writeString(data.resolve("wal/endpoints.txt"), "73728000 a=grpc://10.0.0.1:9401\n");
        BatchDestinations destinations = log.destinations(A);
        appendOneOfEach();

        assertThat(log.deliverAll(destinations, A)).isEqualTo(log.ids());
    }

    @Test
    void aMovedEndpointGetsOlderBatchesAtItsNewAddress() throws IOException {
        log.destinations(A, B);
        appendOneOfEach();
        log.restart();
        Destination moved = Destination.parse("a=grpc://10.9.9.9:9401");

        BatchDestinations destinations = log.destinations(moved, B);

        assertThat(destinations.endpoints()).containsExactlyInAnyOrder(moved, B);
        assertThat(log.frames()).allSatisfy(frame -> assertThat(destinations.of(frame)).isIn(moved, B));
        assertThat(Files.readAllLines(data.resolve("wal/endpoints.txt")))
                .hasSize(2).startsWith("0 a=grpc://10.9.9.9:9401 b=grpc://10.0.0.2:9401");
    }

    @Test
    void aDamagedFileOfSeveralEndpointsIsNamedAndNothingIsGuessed() throws IOException {
        log.destinations(A, B);
        damage("a=grpc", "c=grpc");
        log.restart();

        assertThatIOException().isThrownBy(() -> log.destinations(A, B))
                .withMessageContaining("endpoints.txt is damaged");
        assertThatIOException().isThrownBy(() -> log.destinations(A)).withMessageContaining("endpoints.txt is damaged");
    }

    @Test
    void aDamagedFileOfOneEndpointIsMadeAnewAndNothingIsLost() throws IOException {
        log.destinations(A);
        BatchId id = log.append(TestBatches.logs(TENANTS.getFirst(), "a"));
        damage("0 a=", "90000 a=");
        log.restart();

        assertThat(log.deliverAll(log.destinations(A), A)).containsExactly(id);
    }

    private void damage(String before, String after) throws IOException {
        Path file = data.resolve("wal/endpoints.txt");
        assertThat(file).content().contains(before);
        Files.writeString(file, Files.readString(file).replace(before, after));
    }

    private void appendOneOfEach() throws IOException {
        for (TenantId tenant : TENANTS) {
            log.append(TestBatches.logs(tenant, "row of " + tenant + " " + log.ids().size()));
        }
    }

    /// The WAL was not closed, so the start copies the batches that may not be durable.
    private void startAfterACrash() throws IOException {
        Path copy = data.resolve("after-" + log.epoch());
        Files.createDirectories(copy.resolve("wal"));
        try (Stream<Path> files = Files.list(log.directory())) {
            for (Path file : files.toList()) {
                Files.copy(file, copy.resolve("wal").resolve(file.getFileName()));
            }
        }
        log.close();
        log = new FollowedLog(copy, new TestClocks(ARRIVAL));
    }
}
