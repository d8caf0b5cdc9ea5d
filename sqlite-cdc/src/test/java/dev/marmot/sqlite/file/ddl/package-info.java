/** Tests of {@code dev.marmot.sqlite.migration}. */
@org.jspecify.annotations.NullMarked
package dev.marmot.sqlite.file.ddl;
