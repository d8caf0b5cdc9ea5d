package dev.marmot.node.replication.apply;

import dev.marmot.node.replication.order.ChangeSet;

/**
 * A change set at its position, with its rows under the keys where they belong. Immutable.
 *
 * @param own whether this very file has its rows
 */
record Applying(ChangeSet changes, boolean own, long position) {}
