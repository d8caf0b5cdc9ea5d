/**
 * Merges a snapshot into the live file: only the rows that differ are written, in one transaction,
 * under the application's open connections.
 *
 * <p>Main type: {@link dev.marmot.sqlite.apply.install.InstallTransaction}, confined to the
 * applier's thread.
 */
@NullMarked
package dev.marmot.sqlite.apply.install;

import org.jspecify.annotations.NullMarked;
