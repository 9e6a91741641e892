/// `select.keep_traces`: the sampling of traces by their tail.
///
/// ```
/// WAL ─► KeptTraceFinder ─► KeptTraceStore ─► KeptTraceLoader ─► KeptTraceGate ─► the output
///        notes the ids     of all nodes      reads them by time  holds a batch until its ids are there
/// ```
@NullMarked
package io.openwit.follower.traces;

import org.jspecify.annotations.NullMarked;
