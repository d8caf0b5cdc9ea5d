/**
 * The production {@link dev.marmot.sqlite.machine.ReplicaStore}: a SQLite file that an application
 * is using, as the state machine sees it.
 *
 * <p>Main type: {@link dev.marmot.sqlite.machine.store.SqliteReplicaStore}. It joins {@code
 * capture}, {@code apply}, {@code snapshot}, {@code install} and {@code content}, and holds three
 * connections, each confined to one thread or lock: the write connection (applier thread), the
 * capture connection (origin thread) and the status connection (any thread, under the store's
 * lock).
 */
@NullMarked
package dev.marmot.sqlite.machine.store;

import org.jspecify.annotations.NullMarked;
