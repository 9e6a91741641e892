package io.openwit.storage.sql;

import io.openwit.model.ClasspathText;
import io.openwit.storage.sql.SqlExpressionType.ListOf;
import io.openwit.storage.sql.SqlExpressionType.MapOf;
import io.openwit.storage.sql.SqlExpressionType.Member;
import io.openwit.storage.sql.SqlExpressionType.Plain;
import io.openwit.storage.sql.SqlExpressionType.Row;
import io.openwit.storage.sql.SqlTree.Node;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/// The view `increases`: by how much each point of a counter, histogram or summary has grown since the one before.
///
/// The view pairs the points when a query runs, by their start time and resource, so that processes with equal
/// resources stay apart. If the start time changes without a restart, or the resource by added attributes, it pairs the
/// points by time alone, unless they conflict.
///
/// Design note: the sort carries a hash of the series, and a join adds its columns, because sorting the maps takes
/// three times as long. The files are read twice, because keeping the maps of all points costs as much as reading them
/// again.
///
/// A series continues if its start time changes but is not after the previous point. It also continues if its resource
/// gains or loses attributes but changes no value, and keeps its start time or its `service.instance.id`.
///
/// A series has several writers if at least three points conflict with another point of the same time, or drop in a way
/// that a restart does not explain. They must number at least a third of all drops. A series also has several writers
/// if it drops at least three times, to levels that rise along a straight line. Points of the same time conflict if
/// their values differ, or if they are in one batch: equal points in two batches may be a retry.
///
/// `histogram_quantile` adds exponential histograms at the lowest scale of the group, which is at most 8, and with its
/// widest zero bucket. 8 million of their buckets fit into 512 MiB.
final class IncreasesView {
    static final String NAME = "increases";

    /// An older point does not count as the one before. So a query for a time range reads this much more, and its rows
    /// do not depend on the range. The margin is for series with a point an hour.
    static final Duration LOOKBACK = Duration.ofMinutes(65);

    /// The points this long before and after a point tell whether it has several writers. So a query for a time range
    /// reads this much after its end. The test of a fall looks back about three times as far, which [#LOOKBACK] covers.
    static final Duration NEARBY = Duration.ofMinutes(15);

    private static final String QUERY =
            ClasspathText.read("/sql/increases.sql").replace("LOOKBACK", Long.toString(LOOKBACK.toNanos()))
                    .replace("NEARBY", Long.toString(NEARBY.toNanos()));

    static final Row COLUMNS = new Row(List.of(
            new Member("tenant", Plain.TEXT),
            new Member("name", Plain.TEXT),
            new Member("unit", Plain.TEXT),
            new Member("type", Plain.TEXT),
            new Member("service_name", Plain.TEXT),
            new Member("time", Plain.UTC),
            new Member("increase", Plain.NUMBER),
            new Member("bucket_increases", new ListOf(Plain.NUMBER)),
            new Member("explicit_bounds", new ListOf(Plain.NUMBER)),
            new Member("seconds", Plain.NUMBER),
            new Member("attributes", new MapOf(Plain.TEXT)),
            new Member("resource", new MapOf(Plain.TEXT)),
            new Member("scope", new MapOf(Plain.TEXT)),
            new Member("scope_name", Plain.TEXT),
            new Member("scope_version", Plain.TEXT),
            new Member("sum_increase", Plain.NUMBER),
            new Member("has_several_writers", Plain.UNKNOWN)), true);

    private IncreasesView() {}

    /// Creates the view, which needs the view `metrics`.
    ///
    /// @param names see [SqlTimeFilterFinder#neededNames]
    static String statement(Optional<String> names) {
        // The condition has the user's texts, so it is filled in last.
        String query = QUERY.replace("NAMES_ARE_KNOWN", Boolean.toString(names.isPresent()))
                .replace("SHARED", names.isPresent() ? "materialized" : "not materialized")
                .replace("WANTED_NAMES", names.orElse("true"));
        return "create temp view " + NAME + " as " + query;
    }

    /// Whether a table in `from` has the name of this view.
    static boolean isNamedBy(Node table) {
        return SqlTree.folded(table.text("table_name")).equals(NAME);
    }
}
