package io.openwit.storage.parquet;

import java.util.List;

/// A column of a table of the lake, or a member of one.
///
/// @param members `element` of a list, `key` and `value` of a map, or those of a struct
public record TableColumn(String name, Form form, boolean isRequired, List<TableColumn> members) {
    public static final String TENANT = "tenant";
    public static final String SERVICE_NAME = "service_name";

    /// The row's own time in microseconds, by which engines filter and skip files.
    public static final String EVENT_TIME = "event_time";

    /// The UTC day of the newest row of the row's batch.
    public static final String BATCH_DAY = "batch_day";

    /// Ends the name of each time that is kept as nanoseconds since 1970.
    public static final String NANOS_SUFFIX = "_unix_nano";

    /// The types that every engine reads exactly.
    public enum Form {
        BOOLEAN,
        INT,
        LONG,
        DOUBLE,
        STRING,
        BINARY,
        DATE,
        TIMESTAMP,
        LIST,
        MAP,
        STRUCT
    }
}
