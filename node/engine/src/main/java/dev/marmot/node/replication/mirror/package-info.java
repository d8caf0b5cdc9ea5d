/** A node's mirror, which merging, the feed, snapshot stores and rollbacks share. */
@NullMarked
package dev.marmot.node.replication.mirror;

import org.jspecify.annotations.NullMarked;
