/**
 * Which node may write: the role that follows from term and lease, and handovers. Others use {@link
 * dev.marmot.node.failover.primary.WriteAccess}. The decisions are made on the thread {@code
 * n1-primary}.
 */
@NullMarked
package dev.marmot.node.failover.primary;

import org.jspecify.annotations.NullMarked;
