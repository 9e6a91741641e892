/// `select.keep_traces`: the sampling of traces by their tail. The traces of `select.drop_traces` take the same way,
/// under other ids. [OutputSampling] joins the parts for one output.
///
/// ```
/// WAL ─► KeptTraceFinder ─► KeptTraceStore ─► KeptTraceLoader ─► KeptTraceGate ─► the output
///        notes the ids     of all nodes      reads them by time  holds a batch until its ids are there
/// ```
///
/// One rule covers every fault: in doubt, the output sends all traces, and an alarm says why.
///
/// Design note: the ids go through Postgres even on a single node, so that one mechanism serves restarts, backlogs and
/// clusters. Each ingest node that gossip knows must report, because a node without Postgres or without the output
/// would otherwise cut traces unnoticed.
@NullMarked
package io.openwit.sampling;

import org.jspecify.annotations.NullMarked;
