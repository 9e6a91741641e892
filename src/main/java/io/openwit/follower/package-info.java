/// What gets every batch of the WAL, at its own pace.
@NullMarked
package io.openwit.follower;

import org.jspecify.annotations.NullMarked;
