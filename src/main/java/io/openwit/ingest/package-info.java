/// The ingest node: admits batches, finds duplicates, appends batches to the WAL and answers them.
@NullMarked
package io.openwit.ingest;

import org.jspecify.annotations.NullMarked;
