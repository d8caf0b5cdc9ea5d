/**
 * The snapshot store: snapshots and the changes between them, away from the cluster ({@link
 * dev.marmot.node.backup.store.Archive}). Calls block the thread of whoever makes them.
 */
@NullMarked
package dev.marmot.node.backup.store;

import org.jspecify.annotations.NullMarked;
