/**
 * What an application did to the schema of its file is noticed here, and told as a schema change
 * with the rows that it changed (docs/internals/schema.md#noticing).
 *
 * <p>Main types: {@link dev.marmot.sqlite.migration.capture.MigrationWatch}, which decides when,
 * and {@link dev.marmot.sqlite.migration.capture.Pin}, which still shows the file as it was before.
 * Confined to one thread, except for what says so.
 */
@NullMarked
package dev.marmot.sqlite.migration.capture;

import org.jspecify.annotations.NullMarked;
