/// The copy of the archive in a bucket or a directory, `archive.url`. Read [Shipper] first, then [Pack] and
/// [BucketReader].
@NullMarked
package io.openwit.follower.archive.bucket;

import org.jspecify.annotations.NullMarked;
