/**
 * Merges the files of a new cluster into one of them, before anything replicates. The design note
 * beside this file gives the rules and their reasons.
 *
 * <p>Main type: {@link dev.marmot.sqlite.apply.merge.FileMerge}, confined to the thread of the
 * write connection.
 */
@NullMarked
package dev.marmot.sqlite.apply.merge;

import org.jspecify.annotations.NullMarked;
