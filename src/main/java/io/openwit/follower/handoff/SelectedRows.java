package io.openwit.follower.handoff;

import java.nio.ByteBuffer;

/// Some or all rows of a batch, as a sealed batch.
///
/// @param sealed dictionaries and a record batch, from position to limit; empty if `count` is 0
public record SelectedRows(ByteBuffer sealed, int count) {}
