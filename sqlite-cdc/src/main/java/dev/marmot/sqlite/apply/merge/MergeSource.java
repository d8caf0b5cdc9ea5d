package dev.marmot.sqlite.apply.merge;

import java.nio.file.Path;
import java.util.Set;

/**
 * A copy of another node's file. Immutable.
 *
 * @param equalTables tables that held the same rows in both files when their changes began to be
 *     logged, in lower case (ASCII)
 */
public record MergeSource(int node, Path copy, Set<String> equalTables) {
  public MergeSource {
    equalTables = Set.copyOf(equalTables);
  }
}
