/// What stands on top of the pipeline. No stage uses it; `node` connects each feature to the stages.
///
/// | sub-package | has |
/// |---|---|
/// | `output` | the outputs, with their settings and gaps |
/// | `otlp` | the handoff's protocol for OTLP backends |
/// | `sampling` | tail sampling: the traces that an output sends whole |
/// | `derive` | the counts of rows, which return to the WAL as metrics |
/// | `cost` | the counts in the archive behind `openwit cost` |
/// | `restore` | the way from the archive to storage or to an output |
/// | `walcopy` | the copy of the WAL in a bucket, for which answers wait |
/// | `loss` | the comparison of Postgres with the recipients, which raises the alarms of lost rows |
@NullMarked
package io.openwit.feature;

import org.jspecify.annotations.NullMarked;
