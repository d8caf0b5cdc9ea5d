/**
 * Keys that SQLite chooses, dealt out so that nodes which insert at the same time choose different
 * ones.
 *
 * <p>Main types: {@link dev.marmot.sqlite.file.keys.KeyLayout}, a pure rule that says whose a key
 * is, and {@link dev.marmot.sqlite.file.keys.BlockTable}, which moves {@code sqlite_sequence}
 * accordingly. Confined to the thread of its connection.
 */
@NullMarked
package dev.marmot.sqlite.file.keys;

import org.jspecify.annotations.NullMarked;
