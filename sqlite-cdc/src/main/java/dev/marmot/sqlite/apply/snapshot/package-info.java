/**
 * Snapshots of a live file for other nodes: one position, committed rows only.
 *
 * <p>Main types: {@link dev.marmot.sqlite.apply.snapshot.Staging} makes them, {@link
 * dev.marmot.sqlite.apply.snapshot.SqliteSnapshot} is one. A snapshot is an ordinary SQLite file
 * that nobody writes to any more.
 */
@NullMarked
package dev.marmot.sqlite.apply.snapshot;

import org.jspecify.annotations.NullMarked;
