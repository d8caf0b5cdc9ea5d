/**
 * Rows of the application's tables as images, by the table's shape.
 *
 * <p>Main type: {@link dev.marmot.sqlite.file.table.RowReader}. {@link
 * dev.marmot.sqlite.file.table.ShapeMapping} says how an image of another shape fits this file's
 * table. Confined to the thread of the connection.
 */
@NullMarked
package dev.marmot.sqlite.file.table;

import org.jspecify.annotations.NullMarked;
