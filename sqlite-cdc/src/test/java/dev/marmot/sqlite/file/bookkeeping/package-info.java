/** Tests of {@code dev.marmot.sqlite.file.bookkeeping}. */
@org.jspecify.annotations.NullMarked
package dev.marmot.sqlite.file.bookkeeping;
