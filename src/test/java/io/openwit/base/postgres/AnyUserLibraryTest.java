package io.openwit.base.postgres;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.openwit.guards.Effort;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// The library is committed as a binary. The compiler that made it gives the same bytes again; another one does not.
@Tag(Effort.NIGHTLY)
@Tag(Effort.SLOW)
class AnyUserLibraryTest {
    private static final Path SOURCE = Path.of("src/main/c/any-user.c");
    private static final Path LIBRARY = Path.of("src/main/resources/postgres/any-user-x86_64.so");
    private static final Pattern COMMAND = Pattern.compile("(?m)^// +(gcc .*)\\n// +(-o .*)$");

    @Test
    void theCommandInTheSourceGivesTheCommittedBytes(@TempDir Path directory) throws Exception {
        Matcher command = found(COMMAND, SOURCE);
        String compiler = found(Pattern.compile("GCC: ([^\\x00]+)"), LIBRARY).group(1);
        assumeTrue(
                output("gcc --version; gcc -dumpmachine").matches("(?s)gcc \\Q" + compiler + "\\E\n.*x86_64-.*"),
                "needs gcc " + compiler + " for x86-64");
        Path rebuilt = directory.resolve("rebuilt.so");

        String complaints =
                output(command.group(1) + " " + command.group(2).replace(LIBRARY.toString(), "'" + rebuilt + "'"));

        assertThat(complaints).isEmpty();
        assertThat(rebuilt).hasSameBinaryContentAs(LIBRARY);
    }

    private static Matcher found(Pattern pattern, Path file) throws Exception {
        Matcher matcher = pattern.matcher(Files.readString(file, ISO_8859_1));
        assertThat(matcher.find()).as("%s has %s", file, pattern).isTrue();
        return matcher;
    }

    private static String output(String command) throws Exception {
        Process process = new ProcessBuilder("sh", "-c", command).redirectErrorStream(true).start();
        String output = process.inputReader().readAllAsString();
        process.waitFor();
        return output;
    }
}
