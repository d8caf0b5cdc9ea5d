/**
 * A database whose rows replicate, as the node sees it. Main type: {@link
 * dev.marmot.node.control.database.DatabaseReplica}. It has no thread.
 */
@NullMarked
package dev.marmot.node.control.database;

import org.jspecify.annotations.NullMarked;
