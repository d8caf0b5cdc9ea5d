/**
 * Gives a file another schema and keeps its rows, while the application has the file open.
 *
 * <p>{@link dev.marmot.sqlite.migration.apply.SchemaConversion} does it, in a transaction of its
 * caller; confined to the applier's thread.
 */
@NullMarked
package dev.marmot.sqlite.migration.apply;

import org.jspecify.annotations.NullMarked;
