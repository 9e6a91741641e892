package io.openwit.base.natives;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.logging.Level;
import java.util.logging.Logger;

/// The machine as native code sees it. The jars have DuckDB, zstd and Postgres only for Linux on x86-64 with glibc.
///
/// @param system the property `os.name`
/// @param processor the property `os.arch`
public record Platform(String system, String processor, boolean hasMusl) {
    private static final Logger LOG = Logger.getLogger(Platform.class.getName());

    public static Platform current() {
        return new Platform(System.getProperty("os.name"), System.getProperty("os.arch"), runsOnMusl());
    }

    private static boolean runsOnMusl() {
        try {
            return Files.readString(Path.of("/proc/self/maps"), ISO_8859_1).contains("/ld-musl-");
        } catch (IOException e) {
            LOG.log(Level.FINE, "the C library is unknown, and is taken for glibc", e);
            return false;
        }
    }

    /// What a node lacks on this platform, and what to do; empty if it lacks nothing.
    public Optional<String> mismatch() {
        if (!system.equals("Linux") || !processor.matches("amd64|x86_64")) {
            return Optional.of("OpenWit has no DuckDB, zstd and Postgres for " + system + " on " + processor
                    + ": run it on Linux on x86-64 (in Kubernetes: nodeSelector kubernetes.io/arch=amd64)");
        }
        return hasMusl
                ? Optional.of("OpenWit has no DuckDB and Postgres for musl, the C library of Alpine: use a system or"
                        + " an image with glibc, such as Debian or Ubuntu")
                : Optional.empty();
    }
}
