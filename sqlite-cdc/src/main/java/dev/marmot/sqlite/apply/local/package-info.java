/**
 * Has the tables that do not replicate follow the rows of other nodes.
 *
 * <p>Main type: {@link dev.marmot.sqlite.apply.local.LocalFollower}, confined to the applier's
 * thread.
 */
@NullMarked
package dev.marmot.sqlite.apply.local;

import org.jspecify.annotations.NullMarked;
