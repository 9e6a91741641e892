package io.openwit.pipeline;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.jar.JarOutputStream;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;

/// Makes starts of the program almost twice as fast, for tests that start it dozens of times. A node takes some requests
/// and ends, and its loaded classes are kept in a cache (JEP 483). The cache needs a class path that consists only of
/// jars.
///
/// The first test that starts a process creates jars and cache. All concurrent tests use them, and so do later builds
/// of the same classes.
final class QuickStart {
    private static final Path DIRECTORY = Path.of("target", "quickstart").toAbsolutePath();

    /// Lists the inputs of the other files. This file is written last.
    private static final Path MADE_OF = DIRECTORY.resolve("made-of.txt");

    private static final Logger LOG = Logger.getLogger(QuickStart.class.getName());

    private static NodeProcess.How how;

    private QuickStart() {}

    static synchronized NodeProcess.How how() throws IOException {
        if (how == null) {
            Files.createDirectories(DIRECTORY);
            try (FileChannel lock = FileChannel.open(
                            DIRECTORY.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
                    var _ = lock.lock()) {
                how = underLock();
            }
        }
        return how;
    }

    private static NodeProcess.How underLock() throws IOException {
        List<Path> entries = Arrays.stream(System.getProperty("java.class.path").split(":"))
                .filter(entry -> !entry.isEmpty())
                .map(Path::of)
                .filter(entry -> Files.exists(entry) && !entry.endsWith("test-classes"))
                .toList();
        Path own = DIRECTORY.resolve("classes.jar");
        Path archive = DIRECTORY.resolve("classes.aot");
        String jars = Stream.concat(Stream.of(own), entries.stream().filter(Files::isRegularFile))
                .map(Path::toString)
                .collect(Collectors.joining(":"));

        String madeOf = madeOf(entries);
        if (!Files.exists(MADE_OF) || !Files.readString(MADE_OF).equals(madeOf)) {
            Files.deleteIfExists(MADE_OF);
            try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(own))) {
                for (Path entry : entries) {
                    if (Files.isDirectory(entry)) {
                        add(entry, out);
                    }
                }
            }
            Files.deleteIfExists(archive);
            keepClasses(jars, archive);
            Files.writeString(MADE_OF, madeOf);
        }
        List<String> flags = Files.exists(archive) ? List.of("-XX:AOTCache=" + archive) : List.of();
        return new NodeProcess.How(List.of(), flags, jars);
    }

    private static void keepClasses(String jars, Path archive) throws IOException {
        Path made = archive.resolveSibling("made.aot");
        NodeProcess.How keeping = new NodeProcess.How(List.of(), List.of("-XX:AOTCacheOutput=" + made), jars);
        Path data = Files.createTempDirectory(DIRECTORY, "node");
        try (NodeProcess node = NodeProcess.launch(keeping, DIRECTORY, "standalone", Shape.withEmbeddedPostgres(data, "n1"))) {
            node.awaitReady();
            Otlp.post(node, "logs", Otlp.logs("shop", 0, 10));
            Otlp.post(node, "traces", Otlp.traces("shop", 0, 10));
            Otlp.post(node, "metrics", Otlp.metrics("shop", 0, 10));
            node.awaitDone("handoff", Duration.ofSeconds(30));
            node.admin("/metrics");
            node.terminate();
            Files.move(made, archive);
        } catch (IOException | RuntimeException e) {
            // The tests then start processes without the cache, and show any fault of the node itself.
            LOG.log(Level.WARNING, "cannot create the class cache", e);
        } catch (InterruptedException e) {
            throw new IOException("interrupted", e);
        }
        org.assertj.core.util.Files.delete(data.toFile());
    }

    /// The class path, with the modification time of each file in its directories.
    private static String madeOf(List<Path> entries) throws IOException {
        StringBuilder text = new StringBuilder();
        for (Path entry : entries) {
            for (Path file : files(entry)) {
                text.append(file).append(' ').append(Files.getLastModifiedTime(file)).append('\n');
            }
        }
        return text.toString();
    }

    /// The file itself, or all files below a directory.
    private static List<Path> files(Path entry) throws IOException {
        try (Stream<Path> all = Files.walk(entry)) {
            return all.sorted().toList();
        }
    }

    /// Adds a directory to the jar. Directories get their own entries, because some libraries search resources by
    /// directory.
    private static void add(Path directory, JarOutputStream out) throws IOException {
        for (Path entry : files(directory)) {
            if (entry.equals(directory)) {
                continue;
            }
            String name = directory.relativize(entry).toString();
            boolean folder = Files.isDirectory(entry);
            out.putNextEntry(new ZipEntry(folder ? name + "/" : name));
            if (!folder) {
                Files.copy(entry, out);
            }
            out.closeEntry();
        }
    }
}
