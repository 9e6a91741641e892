/// The types that all packages share, and [io.openwit.base.model.BatchConsumer], the interface between gateway and
/// ingest node.
@NullMarked
package io.openwit.base.model;

import org.jspecify.annotations.NullMarked;
