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
    private static final String KEYS = "/config/keys-of-first-release.txt";

    private FirstRelease() {}

    static Set<String> keys() {
        try (InputStream in = Objects.requireNonNull(FirstRelease.class.getResourceAsStream(KEYS), KEYS)) {
            return new String(in.readAllBytes(), UTF_8).lines().collect(Collectors.toUnmodifiableSet());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
