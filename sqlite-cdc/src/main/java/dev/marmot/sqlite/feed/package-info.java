/**
 * The mirror, a second copy of the rows that has only what is ordered, and the spool of its
 * changes. One thread writes it ({@link dev.marmot.sqlite.feed.Mirror}), any others read.
 */
@NullMarked
package dev.marmot.sqlite.feed;

import org.jspecify.annotations.NullMarked;
