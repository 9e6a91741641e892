package io.openwit.walcopy;

import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.walcopy.TestBucket.Fate;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class WalCopySweeperTest {
    private static final Duration MINUTE = Duration.ofMinutes(1);
    private static final Duration HOUR = Duration.ofHours(1);

    private CopyWorld world;

    @BeforeEach
    void start() throws IOException {
        world = new CopyWorld(1);
        world.accept("a");
    }

    @AfterEach
    void end() {
        world.close();
    }

    private List<String> inBucket() {
        return world.replay().storage().rows();
    }

    private void deliver() throws IOException {
        world.run(MINUTE);
        world.publish();
    }

    @Test
    void objectStaysForTenMinutesAfterItsDelivery() throws IOException {
        deliver();

        world.run(Duration.ofMinutes(9));
        assertThat(inBucket()).containsExactly("a");

        world.run(MINUTE.multipliedBy(2));
        assertThat(world.bucket.keys()).isEmpty();
        assertThat(world.replay().problems()).isEmpty();
    }

    @Test
    void objectStaysWhileStorageIsAway() throws IOException {
        world.storage.isAway = true;

        world.run(HOUR);

        assertThat(inBucket()).containsExactly("a");
    }

    @Test
    void objectOfAnEarlierStartStaysWhileTheWalHasItsBacklog() throws IOException {
        world.storage.isAway = true;
        world.crash();

        world.run(HOUR);

        assertThat(inBucket()).contains("a");
        assertThat(world.bucket.keys()).anyMatch(key -> !key.contains(world.copy.place().name()));
    }

    @Test
    void objectStaysWhileAnOutputIsAway() throws IOException {
        world.output.isAway = true;

        deliver();
        world.run(HOUR);

        assertThat(world.replay().output().rows()).containsExactly("a");
    }

    @Test
    void objectStaysWhileItsRowsAreInAStagingFileOfThisProcess() throws IOException {
        world.run(HOUR);
        assertThat(inBucket()).containsExactly("a");

        world.publish();
        world.run(MINUTE);
        assertThat(inBucket()).isEmpty();
    }

    @Test
    void erasureDoesNotWaitForTheTenMinutes() throws IOException {
        world.crash();
        world.accept("b");

        Supplier<Optional<String>> left = world.sweeper.dropStored();
        deliver();
        assertThat(left.get()).isPresent();

        world.run(MINUTE.multipliedBy(2));
        assertThat(left.get()).isEmpty();
        assertThat(inBucket()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void erasureDeletesTheDraftOfAKilledUpload(boolean isFirstUpload) throws IOException {
        String name = "/.7f1c2a9e-3b4d-4e5f-8a6b-0c1d2e3f4a5b.tmp";
        String killed = (isFirstUpload ? "wal/n1/1-0000abcd" : world.copy.place().url().key()) + name;
        world.bucket.objects.put(killed, new byte[1]);
        world.crash();
        String inFlight = world.copy.place().url().key() + name;
        world.bucket.objects.put(inFlight, new byte[1]);

        Supplier<Optional<String>> left = world.sweeper.dropStored();
        deliver();
        world.run(MINUTE.multipliedBy(2));

        assertThat(left.get()).isEmpty();
        assertThat(world.bucket.keys()).contains(inFlight).doesNotContain(killed);
    }

    @Test
    void objectsThatAreUnreadableOrOfOtherProgramsAreLeftAlone() throws IOException {
        List<String> foreign = List.of("wal/n1/99999999999-0000abcd/000000000001", "wal/n1/notes.txt");
        foreign.forEach(key -> world.bucket.objects.put(key, new byte[1]));

        deliver();
        world.run(HOUR);

        assertThat(world.bucket.keys()).isEqualTo(foreign);
        assertThat(world.alarms().get("wal-copy-damaged")).contains("99999999999-0000abcd");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void undeliveredObjectsThatVanishRaiseAnAlarmUntilTheirRowsAreDelivered(boolean isRestarted) throws IOException {
        world.output.isAway = true;
        if (isRestarted) {
            world.run(MINUTE);
            world.crash();
        }
        world.run(MINUTE);
        assertThat(world.alarms()).isEmpty();

        world.bucket.objects.clear();
        world.run(MINUTE);
        assertThat(world.alarms().get("wal-copy-shared")).contains("objects have vanished");

        world.output.isAway = false;
        world.run(MINUTE);
        assertThat(world.alarms()).isEmpty();
    }

    @Test
    void storeThatCannotBeSweptRaisesAnAlarmUntilItIsBack() throws IOException {
        deliver();

        world.bucket.fate = () -> Fate.FAILS;
        world.run(MINUTE.multipliedBy(2));
        assertThat(world.alarms()).containsKey("wal-copy-not-swept");

        world.bucket.fate = () -> Fate.DONE;
        world.run(MINUTE);
        assertThat(world.alarms()).isEmpty();
    }
}
