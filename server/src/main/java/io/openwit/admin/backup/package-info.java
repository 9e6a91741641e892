/// Copies the data directory of a node that may be running, and starts a node from such a copy (docs/recovery.md).
///
/// Read [io.openwit.admin.backup.Backup] first: it has the order that makes the copy consistent.
/// [io.openwit.admin.backup.BackupDirectory] replaces one complete backup by the next.
@NullMarked
package io.openwit.admin.backup;

import org.jspecify.annotations.NullMarked;
