/**
 * Lists and maps that move from the heap to a temporary file, so that one piece of code handles a
 * transaction of any size.
 */
@NullMarked
package dev.marmot.sqlite.file.scratch;

import org.jspecify.annotations.NullMarked;
