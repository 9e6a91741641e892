package io.openwit.gateway.rules;

import io.openwit.config.check.CrossKeyChecks;
import io.openwit.keys.Config;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.io.TempDir;

/// A [ShapingFixture] whose configuration has all keys and passes all checks of a node.
abstract class CheckedShapingFixture extends ShapingFixture {
    @TempDir
    private Path directory;

    @Override
    Config read(String yaml, List<String> sets) throws Exception {
        Path file = Files.writeString(directory.resolve("openwit.yaml"), yaml);
        return CrossKeyChecks.read(Optional.of(file), sets, Optional.empty(), _ -> null);
    }
}
