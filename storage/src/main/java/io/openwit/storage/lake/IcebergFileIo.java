package io.openwit.storage.lake;

import io.openwit.disk.Crc32cCombiner;
import io.openwit.model.FailureText;
import io.openwit.objects.ObjectStore;
import io.openwit.objects.ObjectUploadBody;
import io.openwit.objects.ObjectUrl;
import io.openwit.storage.files.OneLineText;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.UnaryOperator;
import org.apache.iceberg.TableMetadataParser;
import org.apache.iceberg.exceptions.NotFoundException;
import org.apache.iceberg.inmemory.InMemoryInputFile;
import org.apache.iceberg.io.FileIO;
import org.apache.iceberg.io.InputFile;
import org.apache.iceberg.io.OutputFile;
import org.apache.iceberg.io.PositionOutputStream;
import org.apache.iceberg.io.SeekableInputStream;
import org.jspecify.annotations.Nullable;

/// Iceberg's files of metadata, in an [ObjectStore]. Thread-safe.
///
/// It deletes nothing but superseded `*.metadata.json`. If a successful commit is sent again, the catalog reports a
/// conflict. Iceberg takes the commit for a failed one, and would delete the manifests that the table then needs.
///
/// Design note: unlike with `iceberg-aws`, one client serves all buckets. The price is no Glue, and no credentials from
/// a REST catalog.
@SuppressWarnings("serial") // Only engines with several processes serialise a FileIO.
public final class IcebergFileIo implements FileIO {
    /// Several versions of each table. At this number, [#parsed] is emptied.
    private static final int MAX_PARSED = 64;

    private final ObjectStore objects;
    private final UnaryOperator<byte[]> correction;

    /// The CRC-32C of each `*.metadata.json` that [#checkMetadata] has passed, so that it parses a version only once.
    private final Set<Integer> parsed = ConcurrentHashMap.newKeySet();

    /// The bucket has answered that it does not have a file.
    static final class MissingFileException extends NotFoundException {
        final String location;

        MissingFileException(String location, @Nullable IOException cause) {
            super(cause, "%s is missing", location);
            this.location = location;
        }
    }

    /// The metadata of a table may exist, but cannot be read. After any exception of another class Iceberg tries twenty
    /// more times, for up to ten minutes, and logs a stack trace each time.
    static final class MetadataOutOfReachException extends NotFoundException {
        MetadataOutOfReachException(IOException cause) {
            super(cause, "%s", cause.getMessage());
        }
    }

    public IcebergFileIo(ObjectStore objects) {
        this(objects, UnaryOperator.identity());
    }

    /// @param correction changes the content of each `*.metadata.json` that is read
    IcebergFileIo(ObjectStore objects, UnaryOperator<byte[]> correction) {
        this.objects = objects;
        this.correction = correction;
    }

    @Override
    public InputFile newInputFile(String location) {
        return new Input(location, OptionalLong.empty());
    }

    @Override
    public InputFile newInputFile(String location, long length) {
        return new Input(location, OptionalLong.of(length));
    }

    @Override
    public OutputFile newOutputFile(String location) {
        return new Output(location);
    }

    @Override
    public void deleteFile(String location) {
        try {
            if (location.endsWith(VersionHint.METADATA_SUFFIX)) {
                objects.delete(ObjectUrl.parse(location));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public Map<String, String> properties() {
        return Map.of();
    }

    /// Parses the metadata before Iceberg does, which would repeat a failure; see [MetadataOutOfReachException].
    private void checkMetadata(String location, byte[] bytes) throws IOException {
        int crc = Crc32cCombiner.of(ByteBuffer.wrap(bytes));
        if (parsed.contains(crc)) {
            return;
        }
        try {
            var _ = TableMetadataParser.read(new InMemoryInputFile(location, bytes));
        } catch (RuntimeException e) {
            String finding = FailureText.of(Objects.requireNonNullElse(e.getCause(), e));
            throw new DamagedLakeMetadataException(location, OneLineText.of(finding), e);
        }
        if (parsed.size() >= MAX_PARSED) {
            parsed.clear();
        }
        parsed.add(crc);
    }

    private final class Input implements InputFile {
        private final String location;
        private OptionalLong length;

        Input(String location, OptionalLong length) {
            this.location = location;
            this.length = length;
        }

        @Override
        public String location() {
            return location;
        }

        @Override
        public boolean exists() {
            try {
                length = length.isPresent() ? length : objects.size(ObjectUrl.parse(location));
                return length.isPresent();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public long getLength() {
            if (!exists()) {
                throw new MissingFileException(location, null);
            }
            return length.orElseThrow();
        }

        /// Reads the whole file with one request, because Avro seeks to and fro. A manifest has some 8 MiB at most.
        @Override
        public SeekableInputStream newStream() {
            try {
                byte[] bytes = objects.readAll(ObjectUrl.parse(location));
                if (location.endsWith(".avro")) {
                    ManifestIntegrityCheck.check(location, bytes);
                } else if (location.endsWith(VersionHint.METADATA_SUFFIX)) {
                    checkMetadata(location, bytes);
                    bytes = correction.apply(bytes);
                }
                length = OptionalLong.of(bytes.length);
                return new InMemoryInputFile(location, bytes).newStream();
            } catch (NoSuchFileException e) {
                throw new MissingFileException(location, e);
            } catch (IOException e) {
                throw location.endsWith(VersionHint.METADATA_SUFFIX)
                        ? new MetadataOutOfReachException(e)
                        : new UncheckedIOException(e);
            }
        }
    }

    /// Iceberg gives each file a new random name, so this does not ask whether the object exists.
    private final class Output implements OutputFile {
        private final String location;
        private OptionalLong written = OptionalLong.empty();

        Output(String location) {
            this.location = location;
        }

        @Override
        public String location() {
            return location;
        }

        @Override
        public InputFile toInputFile() {
            return new Input(location, written);
        }

        @Override
        public PositionOutputStream create() {
            return createOrOverwrite();
        }

        @Override
        public PositionOutputStream createOrOverwrite() {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            return new PositionOutputStream() {
                @Override
                public long getPos() {
                    return bytes.size();
                }

                @Override
                public void write(int value) {
                    bytes.write(value);
                }

                @Override
                public void write(byte[] from, int offset, int length) {
                    bytes.write(from, offset, length);
                }

                @Override
                public void close() throws IOException {
                    if (written.isEmpty()) {
                        byte[] file = bytes.toByteArray();
                        if (location.endsWith(".avro")) {
                            ManifestIntegrityCheck.seal(file);
                        }
                        objects.put(ObjectUrl.parse(location), ObjectUploadBody.of(file));
                        written = OptionalLong.of(bytes.size());
                    }
                }
            };
        }
    }
}
