/** Tests of how schema changes are noticed, with real files. */
@org.jspecify.annotations.NullMarked
package dev.marmot.sqlite.migration.capture;
