/**
 * Rows that are not in their table, each kind in a table of Marmot's own: parked, held and hidden
 * images, the conflict log, and the keys that foreign images were kept away from.
 *
 * <p>Each class holds the statements of one such table, those that write and those that read.
 * {@link dev.marmot.sqlite.file.kept.KeptRows} joins them for the apply transaction. What is kept,
 * and how long, is the protocol's decision.
 */
@NullMarked
package dev.marmot.sqlite.file.kept;

import org.jspecify.annotations.NullMarked;
