/// What gets every batch of the WAL, at its own pace. Read [FollowerService] first.
///
/// | sub-package | has |
/// |---|---|
/// | `handoff` | the one loop that sends batches until they are answered, and its protocols for Flight and OTLP |
/// | `output` | the recipients of that loop, storage and the outputs, with their settings and gaps |
/// | `traces` | the traces that an output sends whole, and their way between the nodes |
/// | `resend` | the one loop that sends batches again: from a lost WAL, its copy, the archive or dead letters |
/// | `sent` | the record of which rows each output has sent |
/// | `cost` | the counts in the archive behind `openwit cost` |
/// | `deadletter` | the batches that a recipient has rejected |
/// | `archive` | the long-term WAL, on the disk and in a bucket |
/// | `copy` | the copy of the WAL in a bucket, for which answers wait |
/// | `derive` | the counts of rows, which return to the WAL as metrics |
/// | `metastore` | batch ids, positions and states in Postgres |
/// | `loss` | the comparison of Postgres with the recipients, which raises the alarms of lost rows |
@NullMarked
package io.openwit.wal.follower;

import org.jspecify.annotations.NullMarked;
