/**
 * The apply transaction: rows of change sets are written into the file together with the position,
 * under the locks of the application.
 *
 * <p>Main types: {@link dev.marmot.sqlite.apply.WriteSide}, which owns the write connection, and
 * {@link dev.marmot.sqlite.apply.ApplyTransaction}. Which row is written, parked or held is decided
 * by the protocol, outside of this module. Confined to the applier's thread.
 */
@NullMarked
package dev.marmot.sqlite.apply;

import org.jspecify.annotations.NullMarked;
