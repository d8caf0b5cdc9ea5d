package dev.marmot.sqlite;

import java.util.Map;

/**
 * Which nodes may write, as the order log says. Immutable.
 *
 * @param number 0 until the order log first says so
 * @param primary 0 when all nodes write
 * @param standbyWrites whether writes on standbys replicate
 * @param fenced for each node, the last term that ended its right to send earlier commits
 */
public record WriterTerm(
    long number, int primary, boolean standbyWrites, Map<Integer, Long> fenced) {
  public static final WriterTerm NONE = new WriterTerm(0, 0, false, Map.of());

  public WriterTerm {
    fenced = Map.copyOf(fenced);
  }

  public boolean hasPrimary() {
    return primary != 0;
  }

  /** Whether only the primary writes. */
  public boolean hasOneWriter() {
    return hasPrimary() && !standbyWrites;
  }

  public boolean mayWrite(int node) {
    return !hasOneWriter() || primary == node;
  }

  /** Whether what a node committed in this term may still be sent in a later one. */
  public boolean keepsCommits(int node, WriterTerm later) {
    return mayWrite(node) && later.mayWrite(node) && later.fenced.getOrDefault(node, 0L) <= number;
  }
}
