/**
 * Keeps the application stopped in the whole cluster, for an operator or a restore
 * (docs/internals/backups.md#restores).
 */
@NullMarked
package dev.marmot.node.failover.maintenance;

import org.jspecify.annotations.NullMarked;
