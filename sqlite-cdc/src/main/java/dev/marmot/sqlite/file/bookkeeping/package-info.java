/**
 * What Marmot keeps in the application's file about itself: the change log of the hooks, the
 * position, the newest change set of each origin, the schema that was last seen.
 *
 * <p>Main types: {@link dev.marmot.sqlite.file.bookkeeping.ChangeLog} and {@link
 * dev.marmot.sqlite.file.bookkeeping.Bookkeeping}. Written in the transactions that apply rows, so
 * that rows and position never disagree. {@link
 * dev.marmot.sqlite.file.bookkeeping.BookkeepingMemory} is shared between threads; everything else
 * belongs to the thread of its connection.
 */
@NullMarked
package dev.marmot.sqlite.file.bookkeeping;

import org.jspecify.annotations.NullMarked;
