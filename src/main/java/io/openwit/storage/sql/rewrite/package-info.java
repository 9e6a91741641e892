/// Removes rows from the Parquet files of other engines, with DuckDB.
@NullMarked
package io.openwit.storage.sql.rewrite;

import org.jspecify.annotations.NullMarked;
