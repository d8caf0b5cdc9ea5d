/**
 * Part of the room failover. A primary that exits starts {@code FileFence.Program} from the jar on
 * disk, which may already be that of the next release. So this class must keep its name.
 */
@NullMarked
package dev.marmot.node.database;

import org.jspecify.annotations.NullMarked;
