/** Tests of {@code dev.marmot.sqlite.file.db}. */
@org.jspecify.annotations.NullMarked
package dev.marmot.sqlite.file.db;
