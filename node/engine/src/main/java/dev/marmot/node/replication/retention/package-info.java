/**
 * How long the logs are kept: what may be purged, what a copy may skip, which silent origins are
 * given up.
 *
 * <p>Main type: {@link dev.marmot.node.replication.retention.LogMaintenance}, confined to the
 * origin's thread.
 */
@NullMarked
package dev.marmot.node.replication.retention;

import org.jspecify.annotations.NullMarked;
