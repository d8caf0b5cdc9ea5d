/**
 * Replicates a directory from one primary: SQLite databases by their pages, other files by their
 * blocks (docs/internals/directory.md). Main type: {@link dev.marmot.directory.DirectoryReplica},
 * which the thread {@code n1-directory} drives. All other classes are confined to that thread
 * unless they say otherwise.
 */
@NullMarked
package dev.marmot.directory;

import org.jspecify.annotations.NullMarked;
