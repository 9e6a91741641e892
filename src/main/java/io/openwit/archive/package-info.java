/// The archive, which is the long-term WAL. It follows the short-term WAL and writes Arrow streams per UTC day, tenant
/// and signal.
@NullMarked
package io.openwit.archive;

import org.jspecify.annotations.NullMarked;
