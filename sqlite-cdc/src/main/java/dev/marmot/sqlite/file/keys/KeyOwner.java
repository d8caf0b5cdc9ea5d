package dev.marmot.sqlite.file.keys;

import dev.marmot.sqlite.WriterTerm;
import dev.marmot.sqlite.file.settings.SharedOptions;
import java.util.Set;

/**
 * The node whose own keys SQLite is to choose. Immutable.
 *
 * @param node its number
 * @param founders the members that the cluster begins with: they take keys before the order log
 *     knows them
 * @param awaitsPrimary the first term is going to have a single writer
 * @param options the node's own, which apply until the file has the cluster's settings
 */
public record KeyOwner(
    int node, Set<Integer> founders, boolean awaitsPrimary, SharedOptions options) {
  /** The reserve with which keys stay smallest. */
  public static final int LEAST_RESERVE = 4;

  /** The largest one that there can be. */
  public static final int MOST_RESERVE = 2_048;

  /** Of a cluster that begins with several writers and default options. */
  public KeyOwner(int node, Set<Integer> founders) {
    this(node, founders, false, SharedOptions.DEFAULT);
  }

  public KeyOwner {
    founders = Set.copyOf(founders);
  }

  /** Whether the nodes need separate keys. */
  public boolean reservesIn(WriterTerm term) {
    return term.number() == 0 ? !awaitsPrimary : !term.hasOneWriter();
  }
}
