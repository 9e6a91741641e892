/// Answers read-only SQL over the stored rows, with an embedded DuckDB.
///
/// 1. [SqlQuery] is the interface. [SqlStore] implements it, and runs each query in the [DuckDbEngine], on one of
///    the [SqlStore.QueryThreads].
/// 2. [SqlStatement] prepares a statement. [SqlTextLimit], [SqlGuard] and [SqlExpansionLimit] reject it if it is
///    forbidden or too large. [SqlTree] and [SqlTreeEditor] read and change its syntax tree.
/// 3. [SqlRewriter] converts texts where they meet numbers, times or ids, with [SqlExpressionRewriter],
///    [SqlCallRewriter] and [SqlComparisonRewriter].
/// 4. [SqlTimeFilterFinder] finds the [QueryTimeRange]. [QuerySnapshot] holds the files for those times, among them the
///    [StagedRowCopies] of rows that are not yet converted. [ParquetViewQueries] writes the views over these files.
/// 5. [QueryResultConverter] passes the result to a [QueryResultSink]: [QueryTable], [QueryVertical], [QueryJson] or
///    [QueryCsv].
@NullMarked
package io.openwit.storage.sql;

import org.jspecify.annotations.NullMarked;
