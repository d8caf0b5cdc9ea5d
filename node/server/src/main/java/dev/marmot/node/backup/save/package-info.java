/** Backup files of a running node: {@code marmot snapshot save}, and the snapshots for a store. */
@NullMarked
package dev.marmot.node.backup.save;

import org.jspecify.annotations.NullMarked;
