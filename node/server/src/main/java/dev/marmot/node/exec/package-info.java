/**
 * Part of the room failover. A running node starts {@code Subreaper} from the jar on disk, which
 * may already be that of the next release. So this class must keep its name.
 */
@NullMarked
package dev.marmot.node.exec;

import org.jspecify.annotations.NullMarked;
