package io.openwit.storage.maintenance;

import io.openwit.base.telemetry.Alarm;
import io.openwit.storage.files.LandedFile;
import io.openwit.storage.files.ParquetFile;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/// Where the [Converter] puts the batches of a landing file: on this disk, or in the lake. Owned by its thread.
public interface Conversion {
    Duration RETRY_AFTER = Duration.ofSeconds(2);

    /// Names each piece of the work for [RiskyWork].
    Stream<String> works(LandedFile landing);

    /// Stores each batch of the file, or sets it aside. After a failure it is called for the same file again, which may
    /// have lost damaged batches meanwhile.
    ///
    /// @return the local files that have the rows
    List<ParquetFile> write(LandedFile landing, LandedParts parts) throws IOException;

    /// Called instead of [#write] if the landing file has disappeared.
    default void abandon() throws IOException {}

    /// How long to wait after a failure of [#write].
    default Duration pause() {
        return RETRY_AFTER;
    }

    /// The alarm for a failure of [#write].
    Alarm alarmOf(IOException failure);
}
