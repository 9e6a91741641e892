package io.openwit.cli.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.cli.bench.LinuxProcess.LinuxThread;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

class LinuxProcessTest {
    @Test
    void aThreadMayHaveBlanksAndParenthesesInItsName() {
        String stat = "4711 (a) R (b c) S 1 2 3 0 -1 4194368 5 0 0 0 120 3 0 0 20 0 91 0 1 2 3\n";

        assertThat(LinuxThread.of(stat)).isEqualTo(new LinuxThread("a) R (b c", 1_230_000_000L));
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void theThreadsOfThisProcessAreListedWithoutTheCallingOne() throws Exception {
        int all = Thread.getAllStackTraces().size();

        assertThat(LinuxProcess.otherThreads()).hasSizeGreaterThanOrEqualTo(all - 1);
        assertThat(LinuxProcess.otherThreads().values()).extracting(LinuxThread::name)
                .anyMatch(name -> name.startsWith("VM "));
        assertThat(LinuxProcess.residentBytes()).isGreaterThan(10 << 20);
    }
}
