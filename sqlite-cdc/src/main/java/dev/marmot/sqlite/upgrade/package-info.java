/**
 * Converts what earlier releases stored in the SQLite file and in its change sets
 * (docs/reference/formats.md#releases).
 */
@NullMarked
package dev.marmot.sqlite.upgrade;

import org.jspecify.annotations.NullMarked;
