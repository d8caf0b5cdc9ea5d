/** Tests of {@code dev.marmot.sqlite.migration.apply}. */
@org.jspecify.annotations.NullMarked
package dev.marmot.sqlite.migration.apply;
