/// Follows the WAL and writes batch ids, positions and states to Postgres. Acknowledgements never wait for it.
@NullMarked
package io.openwit.metastore;

import org.jspecify.annotations.NullMarked;
