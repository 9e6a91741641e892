package io.openwit.guards;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.openwit.cli.Main;
import io.openwit.config.ConfigKeys;
import io.openwit.source.EachSourceTest;
import io.openwit.testing.BadInputCase;
import io.openwit.testing.Guarantee;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.annotation.Annotation;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/// Checks that documents mention only existing names and pages, and that the source tree is tidy.
class TidyTest {
    private static final Path ROOT = Path.of("").toAbsolutePath();
    private static final Path DOCS = ROOT.resolve("docs");

    /// Text in backticks in the documents, such as `Batcher`, `processing.wal.sync_on_write` or
    /// `openwit_rows_received_total`.
    private static final Pattern CODE_MARK = Pattern.compile("`([^`\n]+)`");

    private static final Pattern CLASS_NAME = Pattern.compile("[A-Z][A-Za-z0-9]*[a-z][A-Za-z0-9]*");
    private static final Pattern TABLE = Pattern.compile("create table (?:if not exists )?(openwit_\\w+)");
    private static final Pattern METRIC_NAME = Pattern.compile("(openwit_[a-z_]+|wal_write_latency_ms)(\\{.*})?");
    private static final Pattern KEY_NAME = Pattern.compile("[a-z_]+(\\.[a-z_]+)+");
    private static final Pattern COMMAND = Pattern.compile("\\./openwit ([a-z][a-z-]*)( [a-z]+)?");

    private static final Pattern TEST_METHOD = Pattern.compile("([A-Z]\\w*Test)\\.([a-z]\\w*)");

    private static final Pattern TEST_CLASS = Pattern.compile("\\b[A-Z]\\w*Test\\b");

    /// The number of a case in a table of `docs/reference/sources.md#bad-input`.
    private static final Pattern BAD_INPUT = Pattern.compile("(?m)^\\| (A?\\d+) \\|");

    /// The cases that hold for all sources. Those of Arrow rows follow them.
    private static final int BAD_INPUTS = 49;

    /// A line of `docs/guarantees.md` with a guarantee: a bold sentence, a list item, or a table row below the header.
    private static final Pattern GUARANTEE = Pattern.compile("(?m)^(\\*\\*|- |\\| ).*$(?!\\n\\|-)");

    private static final Pattern STRING_LITERAL = Pattern.compile("\"([^\"]+)\"");

    /// A path such as `docs/storage.md#retention` in code.
    private static final Pattern DOCS_PATH = Pattern.compile("docs/(?<![\\w/]docs/)[\\w/.-]+\\.(md|yaml)(#[\\w-]+)?");

    /// A longer line is a table cell that should be a section.
    private static final int MAX_LINE_CHARS = 700;

    private static final Pattern WORD = Pattern.compile("\\w+");

    private static final Pattern BANNED_NAME =
            Pattern.compile(".*(Util|Utils|Helper|Helpers|Manager|Impl|V[0-9])\\.java");

    private final List<Path> sources = inModules("src/main/java");
    private final List<Path> testSources = inModules("src/test/java");

    @Test
    void classesNamedInDocumentsExist() {
        Set<String> known = new TreeSet<>();
        sources.forEach(path -> known.add(simpleName(path)));
        sources.forEach(path -> nestedTypes(path).forEach(known::add));
        testSources.forEach(path -> known.add(simpleName(path)));
        // Names from Arrow, gRPC, OTLP and HTTP. Nested types of OpenWit are already known.
        known.addAll(Set.of(
                "RecordBatch", "DoPut", "DoAction", "PutResult", "FlightData", "Retry-After", "RetryInfo", "Status",
                "ArrowStreamReader", "String", "Content-Type", "ExportLogsServiceRequest", "FlightServer"));

        List<String> unknown = new ArrayList<>();
        for (Path document : documents()) {
            for (String mark : codeMarks(document)) {
                if (CLASS_NAME.matcher(mark).matches() && !known.contains(mark)) {
                    unknown.add(ROOT.relativize(document) + ": " + mark);
                }
            }
        }

        assertThat(unknown).isEmpty();
    }

    @Test
    void testsNamedInDocumentsExist() {
        Map<String, String> tests = new HashMap<>();
        testSources.forEach(path -> tests.merge(simpleName(path), read(path), String::concat));

        List<String> unknown = new ArrayList<>();
        for (Path document : documents()) {
            for (String mark : codeMarks(document)) {
                Matcher test = TEST_METHOD.matcher(mark);
                if (test.matches() && !tests.getOrDefault(test.group(1), "").contains("void " + test.group(2) + "(")) {
                    unknown.add(ROOT.relativize(document) + ": " + mark);
                }
            }
        }

        assertThat(unknown).isEmpty();
    }

    @Test
    void everyBadInputHasATest() {
        List<String> cases = BAD_INPUT.matcher(read(DOCS.resolve("reference/sources.md"))).results()
                .map(row -> row.group(1))
                .toList();

        assertThat(cases.stream().limit(BAD_INPUTS).map(Integer::valueOf))
                .isEqualTo(IntStream.rangeClosed(1, BAD_INPUTS).boxed().toList());
        assertThat(testClassesByValue(BadInputCase.class).keySet()).containsExactlyInAnyOrderElementsOf(cases);
    }

    /// A source is tested if [EachSourceTest] sends it the case, or if a test with that [BadInputCase] is in a class of
    /// that source.
    @Test
    void everyBadInputIsTestedAtEachSourceThatItCanReach() throws IOException {
        Map<Integer, Boolean> sharedCases = EachSourceTest.lines();
        Map<String, Set<String>> testClasses = testClassesByValue(BadInputCase.class);
        List<String> untested = new ArrayList<>();
        for (int number = 1; number <= BAD_INPUTS; number++) {
            Set<String> marked = testClasses.getOrDefault(String.valueOf(number), Set.of());
            for (Source server : Source.values()) {
                boolean isShared = sharedCases.containsKey(number)
                        && switch (server) {
                            case GRPC -> !sharedCases.get(number);
                            case BULK -> EachSourceTest.reachesBulkService(number);
                            case HTTP, KAFKA -> true;
                        };
                boolean isMarked = server.tests.stream().anyMatch(marked::contains);
                if (!server.unreachable.contains(number) && !isShared && !isMarked) {
                    untested.add("line " + number + " at " + server);
                }
            }
        }

        assertThat(untested).isEmpty();
    }

    /// The sources for clients.
    private enum Source {
        /// JSON, and what belongs to HTTP/1.1 or Kafka, cannot reach it.
        GRPC(Set.of(11, 13, 23, 24, 25, 26, 27, 28, 29, 48, 49), "OtlpGrpcServerTest", "GrpcMessageSizeLimiterTest", "EachSourceTest"),
        /// In addition, the gRPC source deals with its connections, headers and unknown compressions.
        BULK(
                Set.of(10, 11, 12, 13, 15, 16, 23, 24, 25, 26, 27, 28, 29, 48, 49),
                "ArrowApiServiceTest", "ArrowToOtlpTranscoderTest", "GrpcMessageSizeLimiterTest", "EachSourceTest"),
        HTTP(Set.of(48, 49), "OtlpHttpServerTest", "BadInputTest", "EachSourceTest"),
        /// The broker deals with connections, compression and access.
        KAFKA(
                Set.of(8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 20, 47),
                "KafkaBackpressureTest", "KafkaDamagedBatchTest", "KafkaDeadLetterTest",
                "KafkaLostRecordsTest", "KafkaRecordFormatTest", "TopicMappingTest", "EachSourceTest");

        private final Set<Integer> unreachable;
        private final Set<String> tests;

        Source(Set<Integer> unreachable, String... tests) {
            this.unreachable = unreachable;
            this.tests = Set.of(tests);
        }
    }

    @Test
    void everyGuaranteeHasATest() {
        String section = read(DOCS.resolve("guarantees.md")).split("\n## Guarantees\n", 2)[1].split("\n## ", 2)[0];
        List<String> guarantees = GUARANTEE.matcher(section).results().map(MatchResult::group).toList();
        Set<String> quotes = testClassesByValue(Guarantee.class).keySet();

        assertThat(guarantees).isNotEmpty().allMatch(line -> quotes.stream().anyMatch(line::contains), "has a test");
        assertThat(section).contains(quotes);
    }

    @Test
    void pagesForUsersNameNoTest() {
        List<String> named = new ArrayList<>();
        for (Path page : documents()) {
            if (page.startsWith(DOCS) && !page.startsWith(DOCS.resolve("internals"))) {
                TEST_CLASS.matcher(read(page)).results().forEach(test -> named.add(ROOT.relativize(page) + ": " + test.group()));
            }
        }

        assertThat(named).isEmpty();
    }

    @Test
    void linksInMarkdownFilesResolve() {
        List<String> broken = new ArrayList<>();
        for (Path page : markdownFiles()) {
            for (String link : Markdown.relativeLinks(read(page))) {
                if (!resolves(page, link)) {
                    broken.add(ROOT.relativize(page) + ": " + link);
                }
            }
        }

        assertThat(broken).isEmpty();
    }

    @Test
    void theManualLinksOnlyToWhatThePackageHas() {
        List<String> broken = new ArrayList<>();
        for (Path page : markdownFiles().stream().filter(TidyTest::isPackaged).toList()) {
            for (String link : Markdown.relativeLinks(read(page))) {
                String file = link.replaceFirst("#.*", "");
                if (!file.isEmpty() && !isPackaged(page.resolveSibling(file).normalize())) {
                    broken.add(ROOT.relativize(page) + ": " + link);
                }
            }
        }

        assertThat(broken).isEmpty();
    }

    private static boolean isPackaged(Path file) {
        return file.startsWith(DOCS) || ROOT.relativize(file).toString().matches("LICENSE|[^/]+\\.md");
    }

    @Test
    void documentsNamedInMainCodeExist() {
        List<Path> files = new ArrayList<>(inModules("src/main"));
        files.addAll(files(ROOT.resolve("src")));
        files.addAll(inModules("pom.xml"));
        files.addAll(List.of(ROOT.resolve("pom.xml"), ROOT.resolve("openwit"), DOCS.resolve("openwit.example.yaml")));

        List<String> missing = new ArrayList<>();
        for (Path file : files) {
            for (MatchResult path : DOCS_PATH.matcher(read(file)).results().toList()) {
                if (!resolves(ROOT.resolve("README.md"), path.group())) {
                    missing.add(ROOT.relativize(file) + ": " + path.group());
                }
            }
        }

        assertThat(missing).isEmpty();
    }

    @Test
    void noLineOfADocumentIsTooLongToRead() {
        List<String> tooLong = new ArrayList<>();
        for (Path page : documents()) {
            read(page).lines()
                    .filter(line -> line.length() > MAX_LINE_CHARS)
                    .forEach(line -> tooLong.add(ROOT.relativize(page) + ": " + line));
        }

        assertThat(tooLong).isEmpty();
    }

    @Test
    void metricsAndTablesNamedInDocumentsExist() {
        Set<String> known = new TreeSet<>(metricNames());
        known.addAll(tableNames());

        List<String> unknown = new ArrayList<>();
        for (Path document : documents()) {
            for (String mark : codeMarks(document)) {
                Matcher metric = METRIC_NAME.matcher(mark);
                // The library leaves `_total` out of a counter's name, but not out of a gauge's. It leaves out `_info`.
                if (metric.matches()
                        && !known.contains(metric.group(1))
                        && !known.contains(metric.group(1).replaceAll("_(total|info)$", ""))) {
                    unknown.add(ROOT.relativize(document) + ": " + mark);
                }
            }
        }

        assertThat(unknown).isEmpty();
    }

    @Test
    void everyTableInPostgresIsDescribed() {
        assertThat(codeMarks(DOCS.resolve("internals/metadata.md"))).containsAll(tableNames());
    }

    @Test
    void keysNamedInDocumentsExist() {
        List<String> unknown = new ArrayList<>();
        Set<String> roots =
                ConfigKeys.names().stream().map(name -> name.split("\\.")[0]).collect(Collectors.toSet());
        for (Path document : documents()) {
            for (String mark : codeMarks(document)) {
                if (KEY_NAME.matcher(mark).matches()
                        && roots.contains(mark.split("\\.")[0])
                        && !ConfigKeys.names().contains(mark)
                        && sources.stream().noneMatch(path -> path.getParent().endsWith("openwit/" + mark.replace('.', '/')))
                        && ConfigKeys.names().stream().noneMatch(name -> name.startsWith(mark + "."))) {
                    unknown.add(ROOT.relativize(document) + ": " + mark);
                }
            }
        }

        assertThat(unknown).isEmpty();
    }

    @Test
    void commandsNamedInDocumentsExist() {
        Set<String> commands = Main.commandLine().getSubcommands().keySet();

        List<String> unknown = new ArrayList<>();
        for (Path document : documents()) {
            Matcher command = COMMAND.matcher(read(document));
            while (command.find()) {
                if (!commands.contains(command.group(1))) {
                    unknown.add(ROOT.relativize(document) + ": " + command.group());
                }
            }
        }

        assertThat(unknown).isEmpty();
    }

    /// A mention in a comment, or the import that such a mention needs, is not a use.
    @Test
    void everySourceFileIsUsed() {
        Map<String, Set<Path>> users = new HashMap<>();
        Stream.of(sources, inModules("src/main/resources"), inModules("pom.xml"), List.of(ROOT.resolve("openwit")))
                .flatMap(List::stream)
                .forEach(path -> WORD.matcher(SourceText.code(path, read(path))).results().forEach(word -> users.computeIfAbsent(
                                word.group(), name -> new HashSet<>())
                        .add(path)));

        List<String> unused = new ArrayList<>();
        for (Path source : sources) {
            String name = simpleName(source);
            if (!name.equals("package-info") && users.getOrDefault(name, Set.of()).equals(Set.of(source))) {
                unused.add(name);
            }
        }

        assertThat(unused).isEmpty();
    }

    @Test
    void aMentionInACommentIsNotCode() {
        String java = """
                import a.b.OnlyLinked;
                import a.b.Outer.Inner;
                /// See [OnlyLinked].
                char quote = '"'; // Hidden
                String url = "http://host/*" + Used.PATH; /* Hidden
                   Hidden */ Last last;
                """;

        assertThat(SourceText.code(Path.of("A.java"), java))
                .contains("Outer", "Used", "Last")
                .doesNotContain("OnlyLinked", "Hidden");
        assertThat(SourceText.code(Path.of("pom.xml"), "<!-- Hidden\n --><a>Used</a>")).isEqualTo(" <a>Used</a>");
        assertThat(SourceText.code(Path.of("openwit"), "  # Hidden\njava Used")).isEqualTo(" \njava Used");
    }

    @Test
    void linksAndAnchorsAreReadAsGitHubReadsThem() {
        String page = """
                # The `wal` tool, again
                [a](a.md#x) ![b](b.svg "title") [c](https://example.org) `m[k](no)` [`d`](#d)
                ```sh
                # no heading [no](link)
                ```
                ## The wal tool again
                [e]: e.md
                """;

        assertThat(Markdown.relativeLinks(page)).containsExactly("a.md#x", "b.svg", "#d", "e.md");
        assertThat(Markdown.anchors(page)).containsExactlyInAnyOrder("the-wal-tool-again", "the-wal-tool-again-1");
    }

    @Test
    void namesSayWhatAThingDoes() {
        assertThat(sources).noneMatch(path -> BANNED_NAME.matcher(path.getFileName().toString()).matches());
    }

    @Test
    void everyRoomSaysWhatItIs() {
        for (Path source : sources) {
            Path info = source.resolveSibling("package-info.java");
            assertThat(info).exists();
            assertThat(read(info)).startsWith("///").contains("@NullMarked");
        }
    }

    /// The subclasses of `KafkaSourceFixture` run beside other classes, and the last user deletes all topics.
    @Test
    void everyOtherUserOfTheSharedBrokerIsIsolated() {
        assertThat(testSources)
                .filteredOn(path -> read(path).matches("(?s).*KafkaBroker(\\.|::)shared\\b.*"))
                .filteredOn(path -> !read(path).contains("\n@Isolated"))
                .extracting(path -> path.getFileName().toString())
                .containsExactly("KafkaSourceFixture.java");
    }

    @Test
    void noSourceLeavesWorkForLater() {
        for (Path source : sources) {
            assertThat(read(source)).as(source.toString()).doesNotContainPattern("\\b(TODO|FIXME|XXX|HACK)\\b");
        }
    }

    /// For each value of the annotation, the simple names of the classes in which a test has that value.
    private Map<String, Set<String>> testClassesByValue(Class<? extends Annotation> annotation) {
        Pattern use = Pattern.compile("(?m)^ +@" + annotation.getSimpleName() + "\\(([^)]+)\\)");
        Map<String, Set<String>> classes = new HashMap<>();
        for (Path test : testSources) {
            use.matcher(read(test)).results()
                    .flatMap(values -> STRING_LITERAL.matcher(values.group(1)).results())
                    .forEach(value -> classes.computeIfAbsent(value.group(1), key -> new HashSet<>()).add(simpleName(test)));
        }
        return classes;
    }

    /// Whether the target of a link on the page exists, and has the heading that the link names.
    private static boolean resolves(Path page, String link) {
        int hash = link.indexOf('#');
        String file = hash < 0 ? link : link.substring(0, hash);
        Path target = file.isEmpty() ? page : page.resolveSibling(file);
        if (hash < 0) {
            return Files.exists(target);
        }
        return Files.isRegularFile(target) && Markdown.anchors(read(target)).contains(link.substring(hash + 1));
    }

    private static List<String> tableNames() {
        return inModules("src/main/resources/db").stream()
                .flatMap(sql -> TABLE.matcher(read(sql)).results())
                .map(table -> table.group(1))
                .toList();
    }

    private static Set<String> metricNames() {
        return new io.openwit.telemetry.Metrics()
                .registry.scrape().stream()
                        .map(MetricSnapshot::getMetadata)
                        .map(metadata -> metadata.getPrometheusName())
                        .collect(Collectors.toSet());
    }

    /// The pages whose names are checked.
    private static List<Path> documents() {
        List<Path> documents = new ArrayList<>(List.of(ROOT.resolve("README.md"), ROOT.resolve("ARCHITECTURE.md")));
        files(DOCS).stream().filter(TidyTest::isMarkdown).forEach(documents::add);
        return documents;
    }

    /// All pages of the repository: those at its top, and those below `docs`, `examples` and the modules' `src`.
    private static List<Path> markdownFiles() {
        return Stream.of(files(ROOT, 1), files(DOCS), files(ROOT.resolve("examples")), inModules("src"))
                .flatMap(List::stream)
                .filter(TidyTest::isMarkdown)
                .toList();
    }

    private static boolean isMarkdown(Path file) {
        return file.toString().endsWith(".md");
    }

    private static List<String> codeMarks(Path document) {
        return CODE_MARK.matcher(read(document)).results().map(mark -> mark.group(1)).toList();
    }

    private static Set<String> nestedTypes(Path source) {
        return Pattern.compile("\\b(?:class|record|enum|interface) ([A-Z][A-Za-z0-9]*)")
                .matcher(read(source))
                .results()
                .map(match -> match.group(1))
                .collect(Collectors.toSet());
    }

    private static List<Path> inModules(String directory) {
        return Modules.files(directory, "").stream().map(ROOT::resolve).toList();
    }

    private static List<Path> files(Path root) {
        return files(root, Integer.MAX_VALUE);
    }

    private static List<Path> files(Path root, int depth) {
        try (Stream<Path> files = Files.walk(root, depth)) {
            return files.filter(Files::isRegularFile).sorted().toList();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String simpleName(Path source) {
        return source.getFileName().toString().replace(".java", "");
    }

    private static String read(Path path) {
        try {
            return new String(Files.readAllBytes(path), UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
