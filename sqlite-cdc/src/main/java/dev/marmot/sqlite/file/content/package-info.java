/**
 * What the rows of a file amount to: hashes of rows and tables, for the first comparison, for
 * verification and for tests.
 *
 * <p>Main type: {@link dev.marmot.sqlite.file.content.Reading}. Each reading has a connection and a
 * read transaction of its own and belongs to one thread.
 */
@NullMarked
package dev.marmot.sqlite.file.content;

import org.jspecify.annotations.NullMarked;
