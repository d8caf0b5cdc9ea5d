/**
 * The mirror, a second copy of the rows that has only what is ordered, and the spool of its
 * changes. One thread writes it ({@link dev.marmot.sqlite.mirror.storage.Mirror}), any others read.
 */
@NullMarked
package dev.marmot.sqlite.mirror.storage;

import org.jspecify.annotations.NullMarked;
