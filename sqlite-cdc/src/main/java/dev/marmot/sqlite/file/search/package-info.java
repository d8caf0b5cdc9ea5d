/**
 * Full-text and R-Tree indexes across schema changes (docs/internals/schema.md#search-indexes).
 *
 * <p>Main types: {@link dev.marmot.sqlite.file.search.IndexCapture} on the author of a change,
 * {@link dev.marmot.sqlite.file.search.IndexFollower} on the other nodes. Each object belongs to
 * the thread of its connection.
 */
@NullMarked
package dev.marmot.sqlite.file.search;

import org.jspecify.annotations.NullMarked;
