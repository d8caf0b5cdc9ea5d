/** Tests of {@code dev.marmot.sqlite.conversion}. */
@org.jspecify.annotations.NullMarked
package dev.marmot.sqlite.migration.apply;
