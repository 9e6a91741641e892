package io.openwit.base.keys;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/// The keys that the first release knew. Some later checks only warn about a configuration that has no other keys,
/// because it has to keep working.
final class FirstRelease {
    private static final String FILE = "/config/keys-of-first-release.txt";

    static final Set<String> KEYS = read();

    private FirstRelease() {}

    private static Set<String> read() {
        try (InputStream in = Objects.requireNonNull(FirstRelease.class.getResourceAsStream(FILE), FILE)) {
            return new String(in.readAllBytes(), UTF_8).lines().collect(Collectors.toUnmodifiableSet());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
