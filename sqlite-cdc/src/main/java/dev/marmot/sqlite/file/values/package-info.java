/**
 * Large values, which rows name by their digests: their files, and how they enter and leave SQLite
 * without the heap (docs/internals/values.md).
 */
@NullMarked
package dev.marmot.sqlite.file.values;

import org.jspecify.annotations.NullMarked;
