package io.openwit.storage.sql;

import io.openwit.base.model.BatchId;
import io.openwit.storage.files.OneLine;
import io.openwit.storage.files.ParquetFile;
import io.openwit.storage.lake.repair.BatchColumn;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.LocalDate;
import java.util.Optional;
import java.util.Properties;
import java.util.logging.Level;
import java.util.logging.Logger;

/// Reads the column `batch_id` of a file with a DuckDB of its own, which may read only that file. Thread-safe.
public final class ForeignBatches implements BatchColumn {
    private static final Logger LOG = Logger.getLogger(ForeignBatches.class.getName());

    /// A file that needs more fails the repair.
    private static final String MEMORY_LIMIT = "128MiB";

    private final Path temporary;

    /// @param temporary takes one downloaded file at a time
    public ForeignBatches(Path temporary) {
        this.temporary = temporary;
    }

    @Override
    public void read(InputStream content, Receiver receiver) throws IOException {
        Path file = Files.createTempFile(temporary, "repair-", ParquetFile.SUFFIX);
        String name = "'" + file.toString().replace("'", "''") + "'";
        Properties settings = new Properties();
        settings.setProperty("memory_limit", MEMORY_LIMIT);
        settings.setProperty("threads", "1");
        settings.setProperty("temp_directory", "");
        settings.setProperty("autoinstall_known_extensions", "false");
        settings.setProperty("autoload_known_extensions", "false");
        try (Closeable _ = () -> Files.deleteIfExists(file);
                Connection engine = DriverManager.getConnection("jdbc:duckdb:", settings);
                Statement statement = engine.createStatement()) {
            Files.copy(content, file, StandardCopyOption.REPLACE_EXISTING);
            statement.execute("set allowed_paths = [" + name + "]");
            statement.execute("set enable_external_access = false");
            try (ResultSet row = statement.executeQuery("select distinct batch_id, batch_day from read_parquet(" + name
                    + ", hive_partitioning = false) where batch_id is not null and batch_day is not null")) {
                while (row.next()) {
                    Optional<BatchId> batch = idOf(row.getString(1));
                    if (batch.isPresent()) {
                        receiver.take(batch.get(), row.getObject(2, LocalDate.class));
                    }
                }
            }
        } catch (SQLException e) {
            throw new IOException(
                    "a file of another engine cannot be read: " + OneLine.of(e), e);
        }
    }

    private static Optional<BatchId> idOf(String text) {
        try {
            return Optional.of(BatchId.parse(text));
        } catch (IllegalArgumentException e) {
            LOG.log(Level.FINE, "rows of another program need no claim: {0}", e.getMessage());
            return Optional.empty();
        }
    }
}
