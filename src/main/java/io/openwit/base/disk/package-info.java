/// Files that survive a crash, and the memory and checksums that their writers share.
@NullMarked
package io.openwit.base.disk;

import org.jspecify.annotations.NullMarked;
