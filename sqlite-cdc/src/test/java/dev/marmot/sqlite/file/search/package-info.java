/** Tests of the search indexes. */
@NullMarked
package dev.marmot.sqlite.file.search;

import org.jspecify.annotations.NullMarked;
