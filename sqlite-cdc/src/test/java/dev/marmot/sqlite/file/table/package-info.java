/** Tests of {@code dev.marmot.sqlite.file.table}. */
@org.jspecify.annotations.NullMarked
package dev.marmot.sqlite.file.table;
