/**
 * The way to SQLite: connections, statements, what its errors mean, and the write-ahead log.
 *
 * <p>Main type: {@link dev.marmot.sqlite.file.db.Query}, one prepared statement. Knows nothing of
 * Marmot's protocol or of tables. Only SQLite opens the database and {@code -shm} files: closing
 * any other descriptor of them would drop SQLite's locks. The {@code -wal} file is opened for fsync
 * only. Everything is confined to the thread of its connection.
 */
@NullMarked
package dev.marmot.sqlite.file.db;

import org.jspecify.annotations.NullMarked;
