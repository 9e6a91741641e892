package io.openwit.cluster;

import static io.openwit.cluster.Sightings.leader;
import static io.openwit.cluster.Sightings.silent;
import static io.openwit.cluster.Sightings.view;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.openwit.control.ControlStore;
import io.openwit.control.TestStore;
import io.openwit.model.ClusterView;
import io.openwit.model.NodeId;
import io.openwit.wal.ManualClocks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DrainStateTest {
    private static final NodeId N1 = new NodeId("n1");

    @TempDir
    private Path directory;

    private final ManualClocks clocks = new ManualClocks();
    private final TestStore postgres = new TestStore(clocks);
    private final List<Boolean> refusals = new ArrayList<>();
    private ClusterView cluster = view();
    private boolean hasWork;

    @Test
    void restartedNodeRefusesWorkBeforeItsFirstStep() throws IOException {
        start(Optional.empty()).command(true);
        refusals.clear();

        Drain restarted = start(Optional.empty());
        assertThat(refusals).containsExactly(true);

        restarted.command(false);
        assertThat(start(Optional.empty()).drains()).isFalse();
        assertThat(refusals).containsExactly(true, false);
    }

    @Test
    void nodeIsEmptyOnlyAfterAWholeQuietPeriod() throws IOException {
        Drain drain = start(Optional.empty());
        drain.command(true);
        drain.step();

        clocks.passSeconds(4);
        hasWork = true;
        drain.step();
        hasWork = false;
        drain.step();
        clocks.passSeconds(4);
        assertThat(drain.isEmpty()).isFalse();

        clocks.passSeconds(1);
        assertThat(drain.isEmpty()).isTrue();
    }

    @Test
    void nodeFollowsPostgresAndKeepsItsStateWhilePostgresIsAway() throws IOException {
        Drain drain = start(Optional.of(postgres));
        postgres.drains.add(N1);
        drain.step();

        postgres.drains.clear();
        postgres.away = true;
        drain.step();
        assertThat(refusals).containsExactly(true);

        postgres.away = false;
        drain.step();
        assertThat(refusals).containsExactly(true, false);
    }

    @Test
    void commandThatPostgresMissedReachesItAfterARestart() throws IOException {
        postgres.away = true;
        Drain drain = start(Optional.of(postgres));
        drain.command(true);
        drain.step();

        postgres.away = false;
        Drain restarted = start(Optional.of(postgres));
        restarted.step();
        restarted.step();

        assertThat(postgres.drains).containsExactly(N1);
        assertThat(restarted.drains()).isTrue();
    }

    @Test
    void nodeWithoutPostgresFollowsThePlanAndKeepsItsStateWithoutALeader() throws IOException {
        Drain drain = start(Optional.empty());
        cluster = view(leader(N1));
        drain.step();
        assertThatThrownBy(() -> drain.command(false)).hasMessageContaining("the control plane drains n1");

        cluster = view(silent(leader()));
        drain.step();
        assertThat(refusals).containsExactly(true);

        cluster = view(leader());
        drain.step();
        assertThat(refusals).containsExactly(true, false);
    }

    @Test
    void planDoesNotUndoACommandAtTheNodeItself() throws IOException {
        cluster = view(leader());
        Drain drain = start(Optional.empty());

        drain.command(true);
        drain.step();

        assertThat(drain.drains()).isTrue();
    }

    @Test
    void commandChangesNothingIfTheFileCannotBeWritten() throws IOException {
        Drain drain = start(Optional.empty());
        Files.createDirectories(directory.resolve("drain/in-the-way"));

        assertThatThrownBy(() -> drain.command(true)).isInstanceOf(IOException.class);

        assertThat(drain.drains()).isFalse();
        assertThat(refusals).isEmpty();
    }

    private Drain start(Optional<ControlStore> store) throws IOException {
        Drain drain = new Drain(N1, directory.resolve("drain"), Duration.ofSeconds(5), clocks);
        drain.onChange(refusals::add);
        drain.waitFor(() -> !hasWork);
        drain.follow(store, () -> cluster);
        return drain;
    }
}
