/**
 * The lease of the primary, and the election of its successor. Main type: {@link
 * dev.marmot.node.replication.lease.Election}, which the thread {@code n1-primary} drives.
 */
@NullMarked
package dev.marmot.node.replication.lease;

import org.jspecify.annotations.NullMarked;
