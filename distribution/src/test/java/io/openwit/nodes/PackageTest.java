package io.openwit.nodes;

import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.guards.PackagedManual;
import io.openwit.recipes.Block;
import io.openwit.testing.Effort;
import io.openwit.testing.Needs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.jar.JarFile;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Runs the archive that `mvn package` has written, without the sources and without Maven.
@Tag(Effort.WIDE)
class PackageTest {
    private static final String AMD64 = "(?i)(?!.*(bsd|sunos|mac|win)).*(amd64.*|x86_64.*\\.so)";
    static final String ARM64 = "(?i)(?!.*(bsd|android|mac|win)).*(arm64|aarch_?64.*\\.so)";

    @TempDir
    Path directory;

    @Test
    void aPackageRunsWhereItIsUnpacked() throws Exception {
        Path place = Files.createDirectory(directory.resolve("a path with blanks"));
        Path home = unpack(place);
        assertThat(files(home).stream().map(file -> file.getFileName().toString()))
                .containsExactly(
                        "ARCHITECTURE.md", "CHANGELOG.md", "CONTRIBUTING.md", "LICENSE", "README.md", "bin", "docs",
                        "etc", "examples", "lib", "openwit", "packaging", "src");
        assertThat(home.resolve("examples/java/src/main/java/Exporter.java")).isRegularFile();
        assertThat(home.resolve("examples/python/../../src/main/proto/openwit/bulk/v1/bulk.proto")).isRegularFile();
        assertThat(home.resolve("examples/python/index_logs.py")).isRegularFile();
        assertThat(home.resolve("docs/guarantees.md")).isRegularFile();
        assertThat(nativeLibraries(home.resolve("lib")))
                .isNotEmpty()
                .allMatch(name -> name.matches(System.getProperty("os.arch").equals("amd64") ? AMD64 : ARM64));

        try (JarFile jar = new JarFile(home.resolve("lib/openwit.jar").toFile())) {
            assertThat(jar.getManifest().getMainAttributes().getValue("Class-Path").split(" "))
                    .allSatisfy(name -> assertThat(home.resolve("lib").resolve(name)).isRegularFile());
        }

        Ended checked = run(home, "./openwit", "config", "check", "etc/openwit.yaml");
        assertThat(checked.code()).as(checked.errors()).isZero();
        assertThat(checked.errors()).isEmpty();

        Ended demo = run(place, home.resolve("bin/openwit").toString(), "demo", "--kafka", "--seconds", "2");
        assertThat(demo.code()).as(demo.out() + demo.errors()).isZero();
        assertThat(demo.out()).contains("kafka: ").doesNotContain("[aot]");
        assertThat(demo.errors()).doesNotContain("cannot be made");
    }

    @Test
    void thePackageHasEachFileThatItsManualNames() throws Exception {
        Path home = unpack(Files.createDirectory(directory.resolve("package")));

        assertThat(PackagedManual.missingFiles(home)).isEmpty();
    }

    @Test
    void aMissingFileIsFoundUnlessItsParagraphPlacesItInACheckout() throws Exception {
        Files.writeString(directory.resolve("README.md"), """
                See [this](README.md#top), [that](lost.md), `packaging/lost.json` and /opt/openwit/etc/lost.timer.
                Neither /etc/openwit/openwit.yaml nor https://example.com/docs/page.md is in a package.

                Build it in a checkout:

                ```sh
                cd packaging/compose

                cat src/main/file
                ```

                ```sh
                python examples/lost.py
                ```
                """);

        assertThat(PackagedManual.missingFiles(directory)).containsExactlyInAnyOrder("README.md: lost.md",
                "README.md: packaging/lost.json", "README.md: etc/lost.timer", "README.md: examples/lost.py");
    }

    /// Types the page's commands as a user that is not root. Namespaces keep the ports free, and end all processes.
    @Test
    void theSetUpForProductionRunsAsItIsWritten() throws Exception {
        Needs.root();
        Needs.tool("ip", "iproute2");
        Needs.tool("curl", "curl");
        Needs.tool("pg_createcluster", "postgresql");
        Needs.tool("promtool", "prometheus");
        String commands = Block.of(Path.of("docs/install.md")).stream()
                .filter(block -> block.section().equals("Set up for production") && block.language().equals("sh"))
                .map(Block::text)
                .collect(Collectors.joining());
        Path home = unpack(Files.createDirectory(directory.resolve("package")));

        // The user may be unable to reach the test's directory and the JDK, so both appear below /mnt.
        Ended ended = run(home, "timeout", "--signal=KILL", "10m",
                "unshare", "--net", "--ipc", "--pid", "--kill-child", "--mount-proc", "bash", "-ec", """
                        ip link set lo up
                        mkdir -p ../mnt/package ../mnt/java ../mnt/home
                        chmod 755 ../mnt
                        chown nobody ../mnt/home
                        mount --bind . ../mnt/package
                        mount --bind "$JAVA_HOME" ../mnt/java
                        mount --rbind ../mnt /mnt
                        cd /mnt/package
                        setpriv --reuid nobody --regid nogroup --clear-groups env -i PATH=/usr/bin:/bin \
                            HOME=/mnt/home JAVA_HOME=/mnt/java OPENWIT_AOT=off \
                            JAVA_TOOL_OPTIONS="-XX:TieredStopAtLevel=1 -Djava.io.tmpdir=/mnt/home" \
                            bash -ec "trap 'tail *.log' EXIT; $0"
                        """, commands);

        assertThat(ended.code()).as(ended.out() + ended.errors()).isZero();
        assertThat(ended.out()).contains("\nhello\n");
        assertThat(home.resolveSibling("mnt/home/telemetry/backups/storage")).isNotEmptyDirectory();
    }

    /// The first line starts a node, and the others run when it is ready. The next block is the query's result.
    /// Namespaces keep the default ports free, and end the node with the script.
    @Test
    void theQuickStartOfTheReadmeRunsAsItIsWritten() throws Exception {
        Needs.root();
        Needs.tool("ip", "iproute2");
        Needs.tool("curl", "curl");
        List<String> blocks = Pattern.compile("(?ms)^```\\w*\n(.*?)^```")
                .matcher(Files.readString(Path.of("README.md"))).results().map(block -> block.group(1))
                .dropWhile(block -> !block.startsWith("./openwit run")).toList();
        String[] terminals = blocks.getFirst().split("\n", 2);
        Path home = unpack(Files.createDirectory(directory.resolve("package")));

        Ended ended = run(home.resolve("bin"), "unshare", "--net", "--ipc", "--pid", "--kill-child", "--mount-proc",
                "bash", "-ec", """
                        ip link set lo up
                        bash -c "$0" >node.out &
                        until grep -qs ^ready node.out; do kill -0 $!; sleep 0.1; done
                        bash -ec "$1" >result
                        # On a busy machine, the query can overtake the row on its way to storage.
                        while grep -q '(0 rows)' result; do bash -ec "$2" >result; done
                        cat result
                        """, terminals[0], terminals[1], terminals[1].lines().toList().getLast());

        assertThat(ended.code()).as(ended.out() + ended.errors()).isZero();
        assertThat(ended.out()).endsWith(blocks.get(1));
    }

    private Path unpack(Path place) throws Exception {
        Ended unpacked = run(place, "tar", "-xzf", newestArchive().toString());
        assertThat(unpacked.code()).as(unpacked.errors()).isZero();
        return files(place).getFirst();
    }

    static List<String> nativeLibraries(Path lib) throws IOException {
        List<String> names = new ArrayList<>();
        try (Stream<Path> files = Files.walk(lib)) {
            for (Path jar : files.filter(Files::isRegularFile).toList()) {
                try (ZipFile entries = new ZipFile(jar.toFile())) {
                    entries.stream()
                            .map(ZipEntry::getName)
                            .filter(name -> name.matches(".*\\.(so(_\\w+)?|dll|dylib|jnilib)"))
                            .forEach(names::add);
                }
            }
        }
        return names;
    }

    static Path newestArchive() throws IOException {
        return files(Path.of("target").toAbsolutePath()).stream()
                .filter(file -> file.getFileName().toString().matches("openwit-.*\\.tar\\.gz"))
                .max(Comparator.comparing(file -> file.toFile().lastModified()))
                .orElseThrow(() -> new AssertionError("there is no package in target: run `mvn package` first"));
    }

    private static List<Path> files(Path folder) throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.sorted().toList();
        }
    }

    private Ended run(Path workingDirectory, String... command) throws Exception {
        Path errors = Files.createTempFile(directory, "run", ".err");
        ProcessBuilder builder = new ProcessBuilder(command)
                .directory(workingDirectory.toFile())
                .redirectError(errors.toFile());
        builder.environment().put("PATH", pathWithoutMaven());
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.environment().put("OPENWIT_JAVA_OPTS", "-Djava.io.tmpdir=" + directory);
        // The demo makes the AOT cache first, which takes longer than the rest of this test.
        builder.environment().put("OPENWIT_AOT", Effort.of(0, 1) == 0 ? "off" : directory.resolve("aot").toString());
        return Ended.of(builder.start(), errors);
    }

    /// A PATH on which `mvn` always fails.
    private String pathWithoutMaven() throws IOException {
        Path programs = Files.createDirectories(directory.resolve("programs"));
        Path maven = Files.writeString(programs.resolve("mvn"), "#!/bin/sh\nexit 1\n");
        assertThat(maven.toFile().setExecutable(true)).isTrue();
        return programs + ":" + System.getenv("PATH");
    }
}
