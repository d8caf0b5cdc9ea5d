/**
 * Backups: snapshots as ordinary SQLite files that anybody may keep, read and restore.
 *
 * <p>Main type: {@link dev.marmot.sqlite.apply.backup.SnapshotFile}, which writes, inspects and
 * restores them. It works on files that no store has open, in the thread of its caller. {@link
 * dev.marmot.sqlite.apply.backup.SchemaRestore} gives a live file the schema of a backup.
 */
@NullMarked
package dev.marmot.sqlite.apply.backup;

import org.jspecify.annotations.NullMarked;
