/// Where a storage node meets the lake: it publishes its landed batches there.
@NullMarked
package io.openwit.storage.lake;

import org.jspecify.annotations.NullMarked;
