/**
 * Restores a backup into the running cluster, and manages what a node has set aside
 * (docs/internals/backups.md#restores).
 */
@NullMarked
package dev.marmot.node.backup.restore;

import org.jspecify.annotations.NullMarked;
