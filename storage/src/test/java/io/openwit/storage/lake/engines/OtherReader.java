package io.openwit.storage.lake.engines;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.api.OpenTelemetry;
import io.openwit.objects.ObjectStore;
import io.openwit.objects.ObjectUrl;
import io.openwit.objects.RoutingObjectStore;
import io.openwit.objects.SharedS3;
import io.openwit.storage.RunningStorage;
import io.openwit.telemetry.Telemetry;
import io.openwit.testing.Installation;
import io.openwit.testing.Needs;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/// PyIceberg or Spark in a process of its own, started with the lines of `docs/sql.md`. Used by one thread.
public final class OtherReader implements AutoCloseable {
    private static final Path CLIENTS = Path.of("distribution/src/test/clients").toAbsolutePath();
    private static final Path JDKS = Path.of("/usr/lib/jvm");
    private static final String RUNTIME = "iceberg-spark-runtime-4.1_2.13";
    private static final String ICEBERG = "1.12.0";

    private final Process process;
    private final Path log;

    /// PyIceberg with the catalog in this Postgres.
    public static OtherReader pyIceberg(Path home, String postgres, ObjectUrl warehouse) throws Exception {
        return withPyIceberg(home, recipe("### PyIceberg", postgres, warehouse));
    }

    /// PyIceberg with the version hints.
    static OtherReader pyIcebergByHint(Path home, String postgres, ObjectUrl warehouse) throws Exception {
        return withPyIceberg(home, recipe("### PyIceberg without the catalog", postgres, warehouse));
    }

    private static OtherReader withPyIceberg(Path home, String recipe) throws Exception {
        return new OtherReader(
                home, Installation.ofPython("pyiceberg", CLIENTS.resolve("lake/pyiceberg.txt")),
                recipe.replace("https://s3.us-east-1.amazonaws.com", SharedS3.get().endpoint().toString()),
                Map.of("AWS_ACCESS_KEY_ID", SharedS3.KEY, "AWS_SECRET_ACCESS_KEY", SharedS3.SECRET));
    }

    /// Spark with the catalog in this Postgres. It lacks the jars for S3, so it gets a copy of a warehouse in a bucket,
    /// which Hadoop mounts under the bucket's name.
    public static OtherReader spark(Path home, String postgres, ObjectUrl warehouse) throws Exception {
        Needs.tool("mvn", "maven");
        Path runtime = Installation.of(RUNTIME + "-" + ICEBERG, List.of(), List.of(List.of(
                "mvn", "-B", "-q", "dependency:copy", "-Dartifact=org.apache.iceberg:" + RUNTIME + ":" + ICEBERG,
                "-DoutputDirectory=."))).resolve(RUNTIME + "-" + ICEBERG + ".jar");
        Path driver = Path.of(org.postgresql.Driver.class.getProtectionDomain().getCodeSource().getLocation().toURI());
        Files.writeString(home.resolve("spark-defaults.conf"), """
                spark.master local[1]
                spark.ui.enabled false
                spark.driver.host 127.0.0.1
                spark.driver.extraClassPath %s:%s
                spark.driver.extraJavaOptions -XX:TieredStopAtLevel=1 -XX:+UseSerialGC
                spark.local.dir %s
                spark.sql.adaptive.enabled false
                spark.sql.shuffle.partitions 1
                spark.hadoop.fs.s3.impl org.apache.hadoop.fs.viewfs.ViewFileSystemOverloadScheme
                spark.hadoop.fs.viewfs.overload.scheme.target.file.impl org.apache.hadoop.fs.LocalFileSystem
                spark.hadoop.fs.viewfs.mounttable.%s.linkFallback %s
                """.formatted(runtime, driver, home, SharedS3.BUCKET, home.resolve("bucket").toUri()));
        if (!warehouse.isFile()) {
            copy(warehouse, home.resolve("bucket"));
        }
        return new OtherReader(
                home, Installation.ofPython("spark", CLIENTS.resolve("lake/spark.txt")),
                recipe("### Spark with Iceberg", postgres, warehouse),
                Map.of("JAVA_HOME", jdk17().toString(), "SPARK_CONF_DIR", home.toString(),
                        "SPARK_LOCAL_IP", "127.0.0.1"));
    }

    private static void copy(ObjectUrl warehouse, Path bucket) throws IOException, InterruptedException {
        Telemetry telemetry = new Telemetry(RunningStorage.CLOCKS, OpenTelemetry.noop());
        try (ObjectStore objects = new RoutingObjectStore(SharedS3.get().config(), telemetry.metrics())) {
            objects.list(warehouse, object -> {
                Path copy = bucket.resolve(object.url().key());
                Files.createDirectories(copy.getParent());
                Files.write(copy, objects.readAll(object.url()));
            });
        }
    }

    /// Spark 4.1 does not run on Java 25.
    private static Path jdk17() throws IOException {
        String missing = "Spark needs Java 17 in " + JDKS + ": install the package openjdk-17-jre-headless";
        Needs.need(Files.isDirectory(JDKS), missing);
        try (Stream<Path> all = Files.list(JDKS)) {
            Optional<Path> found = all
                    .filter(jdk -> jdk.toString().contains("-17-") && Files.exists(jdk.resolve("bin/java")))
                    .findFirst();
            Needs.need(found.isPresent(), missing);
            return found.orElseThrow();
        }
    }

    /// The first block of Python below a heading, with the addresses of the test.
    private static String recipe(String heading, String postgres, ObjectUrl warehouse) throws IOException {
        String page = Files.readString(Path.of("docs/sql.md"));
        Matcher block = Pattern.compile("(?s)\n" + heading + "\n.*?```python\n(.*?)```").matcher(page);
        assertThat(block.find()).as(heading).isTrue();
        URI database = URI.create(postgres);
        String[] login = database.getUserInfo().split(":", 2);
        return block.group(1)
                .replace("postgres:5432/openwit", database.getHost() + ":" + database.getPort() + database.getPath())
                .replace("USER", login[0])
                .replace("PASSWORD", login[1])
                .replace("s3://telemetry/lake", warehouse.toString());
    }

    private OtherReader(Path home, Path python, String recipe, Map<String, String> environment) throws IOException {
        log = Files.createTempFile(home, "engine", ".log");
        ProcessBuilder builder = new ProcessBuilder(
                python.resolve("bin/python").toString(), "-B", CLIENTS.resolve("python/lake_engine.py").toString(),
                Files.writeString(Files.createTempFile(home, "recipe", ".py"), recipe).toString());
        builder.environment().keySet().removeIf(name -> name.startsWith("AWS_"));
        builder.environment().putAll(environment);
        builder.environment().put("AWS_EC2_METADATA_DISABLED", "true");
        builder.environment().put("PYSPARK_PYTHON", python.resolve("bin/python").toString());
        process = builder.directory(home.toFile()).redirectError(log.toFile()).start();
    }

    /// @param request see `lake_engine.py`
    public List<String> ask(String request) throws IOException {
        process.outputWriter(UTF_8).append(request).append('\n').flush();
        List<String> answer = new ArrayList<>();
        for (String line = next(request); !line.isEmpty(); line = next(request)) {
            answer.add(line);
        }
        return answer;
    }

    private String next(String request) throws IOException {
        String line = process.inputReader(UTF_8).readLine();
        if (line == null) {
            throw new AssertionError("the engine has ended at `" + request + "`:\n" + Files.readString(log));
        }
        return line;
    }

    @Override
    public void close() {
        List<ProcessHandle> all = Stream.concat(process.descendants(), Stream.of(process.toHandle())).toList();
        all.forEach(ProcessHandle::destroyForcibly);
        process.onExit().join();
    }
}
