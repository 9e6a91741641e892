/// Where a storage node meets the lake: it publishes its landed batches there.
package io.openwit.storage.lake;
