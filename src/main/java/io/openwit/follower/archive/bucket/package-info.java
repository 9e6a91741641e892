/// The copy of the archive in a bucket or a directory, `archive.url`. Read [ArchiveUploader] first, then [ArchivePack]
/// and [BucketReader].
@NullMarked
package io.openwit.follower.archive.bucket;

import org.jspecify.annotations.NullMarked;
