package io.openwit.pipeline;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.openwit.faults.Needs;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.zip.CRC32;

/// Python and Node.js with the packages that tests use as clients: the OpenTelemetry SDKs and Arrow.
///
/// `src/test/clients` lists the packages. The first test that asks for them installs them below `target/clients`, for
/// all test processes and later builds. A test is skipped where they cannot be installed, as [Needs] describes.
public final class ForeignClients {
    private static final Path LISTS = Path.of("src", "test", "clients").toAbsolutePath();
    private static final Path INSTALLED = Path.of("target", "clients").toAbsolutePath();
    private static final List<String> NPM_CI = List.of("npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund");
    private static final int MAX_INSTALL_MINUTES = 5;

    private ForeignClients() {}

    /// A Python interpreter that finds the packages of `python/requirements.txt`.
    public static Path python() throws IOException, InterruptedException {
        Needs.tool("python3", "python3-venv");
        Path requirements = LISTS.resolve("python/requirements.txt");
        Path environment = installed("python", List.of(requirements), List.of(
                List.of("python3", "-m", "venv", "."),
                List.of("bin/python", "-m", "pip", "install", "--quiet", "--no-compile", "--requirement",
                        requirements.toString())));
        return environment.resolve("bin/python");
    }

    /// The Node.js program. It finds the packages of [#nodeModules] if the environment variable `NODE_PATH` names them.
    public static Path node() throws IOException, InterruptedException {
        Needs.tool("node", "nodejs");
        return Path.of("node");
    }

    /// The folder with the packages of `node/package.json`.
    public static Path nodeModules() throws IOException, InterruptedException {
        Needs.tool("npm", "npm");
        Path wanted = LISTS.resolve("node/package.json");
        Path locked = LISTS.resolve("node/package-lock.json");
        return installed("node", List.of(wanted, locked), List.of(
                List.of("cp", wanted.toString(), locked.toString(), "."), NPM_CI))
                .resolve("node_modules");
    }

    /// The script `browser/page.js` in one file with the packages that it uses, for a web page.
    public static Path browserPage() throws IOException, InterruptedException {
        Needs.tool("npm", "npm");
        Path wanted = LISTS.resolve("browser/package.json");
        Path locked = LISTS.resolve("browser/package-lock.json");
        Path page = LISTS.resolve("browser/page.js");
        return installed("browser", List.of(wanted, locked, page), List.of(
                List.of("cp", wanted.toString(), locked.toString(), page.toString(), "."),
                NPM_CI,
                List.of("node_modules/.bin/esbuild", "page.js", "--bundle", "--format=esm", "--outfile=shop.js")))
                .resolve("shop.js");
    }

    /// The folder in which `commands` have run, for exactly this content of `lists`.
    private static synchronized Path installed(String language, List<Path> lists, List<List<String>> commands)
            throws IOException, InterruptedException {
        CRC32 checksum = new CRC32();
        for (Path list : lists) {
            checksum.update(Files.readAllBytes(list));
        }
        Path folder = INSTALLED.resolve(language + "-" + Long.toHexString(checksum.getValue()));
        Path complete = folder.resolve("complete");
        Files.createDirectories(folder);
        try (FileChannel lock = FileChannel.open(
                INSTALLED.resolve(language + ".lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
                var _ = lock.lock()) {
            if (!Files.exists(complete)) {
                for (List<String> command : commands) {
                    run(folder, command);
                }
                Files.createFile(complete);
            }
        }
        return folder;
    }

    private static void run(Path folder, List<String> command) throws IOException, InterruptedException {
        Path output = folder.resolve("install.log");
        Process process = new ProcessBuilder(command)
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        boolean ended = process.waitFor(MAX_INSTALL_MINUTES, TimeUnit.MINUTES);
        if (!ended) {
            process.destroyForcibly().waitFor();
        }
        Needs.need(
                ended && process.exitValue() == 0,
                String.join(" ", command) + " failed in " + folder + ":\n" + Files.readString(output, UTF_8));
    }
}
