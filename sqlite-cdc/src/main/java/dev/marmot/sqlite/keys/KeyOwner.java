package dev.marmot.sqlite.keys;

import dev.marmot.sqlite.WriterTerm;
import dev.marmot.sqlite.schema.TablePatterns;
import java.util.Set;

/**
 * The node whose own keys SQLite is to choose. Immutable.
 *
 * @param node its number
 * @param founders the members that the cluster begins with: they take keys before the order log
 *     knows them
 * @param reserve how many keys it always has left in each table: so many rows fit into one
 *     statement
 * @param awaitsPrimary the first term is going to have a single writer
 * @param except tables whose keys are left to SQLite
 */
public record KeyOwner(
    int node, Set<Integer> founders, int reserve, boolean awaitsPrimary, TablePatterns except) {
  /** The reserve with which keys stay smallest. */
  public static final int LEAST_RESERVE = KeyRuns.SHORTEST / 2;

  /** The largest one that there can be. */
  public static final int MOST_RESERVE = KeyRuns.LONGEST / 2;

  /** One with the least reserve. */
  public KeyOwner(int node, Set<Integer> founders) {
    this(node, founders, LEAST_RESERVE);
  }

  /** Of a cluster that begins with several writers. */
  public KeyOwner(int node, Set<Integer> founders, int reserve) {
    this(node, founders, reserve, false, TablePatterns.NONE);
  }

  public KeyOwner {
    founders = Set.copyOf(founders);
  }

  /** Whether the nodes need separate keys. */
  public boolean reservesIn(WriterTerm term) {
    return term.number() == 0 ? !awaitsPrimary : !term.hasOneWriter();
  }
}
