package dev.marmot.sqlite;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The unsent commits that a file has given up. Immutable.
 *
 * @param rows now in the conflict log
 * @param schemaChanges in words
 * @param copy of the whole file, if the conflict log cannot hold everything
 */
public record RolledBack(long rows, List<String> schemaChanges, Optional<Path> copy) {
  public RolledBack {
    schemaChanges = List.copyOf(schemaChanges);
  }

  public boolean isEmpty() {
    return rows == 0 && schemaChanges.isEmpty();
  }
}
