package io.openwit.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.source.kafka.CommitRun;
import java.io.IOException;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;
import java.lang.constant.MethodTypeDesc;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// I11: everything that is committed to Kafka is in the WAL. The second test uses a mutant that commits all records
/// that it has read.
class EarlyCommitTest {
    private static final int SEEDS = 5;

    @TempDir
    private Path directory;

    @Test
    void nothingIsCommittedThatTheNodeHasNotTaken() throws IOException {
        for (long seed = 1; seed <= SEEDS; seed++) {
            assertThat(CommitRun.violation(directory, seed)).as("seed %d", seed).isEmpty();
        }
    }

    @Test
    void anEarlyCommitIsSeen() throws ReflectiveOperationException {
        ClassDesc offsets = ClassDesc.of("io.openwit.source.kafka.PartitionOffsets");
        ClassDesc progress = ClassDesc.of("io.openwit.source.kafka.CommittedProgress");
        ClassDesc bits = ClassDesc.of("java.util.BitSet");
        ClassLoader loader = MutantLoader.changing("source.kafka.PartitionOffsets", "progress",
                MutantLoader.instead(code -> code.aload(0).getfield(offsets, "end", ConstantDescs.CD_long)
                        .new_(bits).dup().invokespecial(bits, ConstantDescs.INIT_NAME, ConstantDescs.MTD_void)
                        .invokestatic(progress, "of", MethodTypeDesc.of(progress, ConstantDescs.CD_long, bits))
                        .areturn()));

        Object violation = loader.loadClass(CommitRun.class.getName())
                .getMethod("violation", Path.class, long.class)
                .invoke(null, directory, 1L);

        assertThat(violation).asString().startsWith("committed up to");
    }
}
