/**
 * From captured rows to the logs: a change set is cut into chunks for the data shards, and its
 * record goes to the order log when they are committed.
 *
 * <p>Main type: {@link dev.marmot.node.replication.origin.Origin}, confined to the origin's thread.
 */
@NullMarked
package dev.marmot.node.replication.origin;

import org.jspecify.annotations.NullMarked;
