package dev.marmot.node.simulation;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/**
 * Every row that any application ever wrote, and what became of it: each is replicated, nothing is
 * applied twice, no older write wins over one that had seen it. Confined to the simulation's
 * thread.
 */
final class WriteLedger {
  private final Map<Long, LocalWrite> writes = new HashMap<>();
  private long tokens;

  /** A row is written or deleted by an application. */
  LocalWrite add(int node, long file, int key, boolean delete) {
    LocalWrite write = new LocalWrite(++tokens, node, file, key, delete);
    writes.put(write.token, write);
    return write;
  }

  void lost(List<LocalWrite> gone) {
    gone.forEach(write -> write.lost = true);
  }

  /** The file of a node is lost: what nobody else was to get is gone with it. */
  void fileLost(int node) {
    writes.values().stream()
        .filter(write -> write.node == node && write.delivered.isEmpty())
        .forEach(write -> write.lost = true);
  }

  /**
   * Another image of a node's file was put back: what it lacks and nobody else was to get is gone.
   * What it has is there again, also when an image from before that was put back in between.
   */
  void setBack(int node, MemoryFile image) {
    Set<LocalWrite> there = image.history();
    for (LocalWrite write : writes.values()) {
      if (write.node == node && there.contains(write)) {
        write.lost = false;
        write.file = image.file;
      } else if (write.node == node) {
        write.lost |= write.delivered.isEmpty();
        write.file = write.file == image.file ? -image.file : write.file; // its numbers are free
      }
    }
  }

  /** The writes that a capture of this file up to this change log row covers. */
  static List<LocalWrite> coveredBy(MemoryFile file, long maxSeq) {
    return file.history().stream().filter(write -> write.seq <= maxSeq).toList();
  }

  LocalWrite write(long token) {
    LocalWrite write = writes.get(token);
    if (write == null) {
      throw new Violation("a row holds token " + token + ", which nobody wrote");
    }
    return write;
  }

  int size() {
    return writes.size();
  }

  /**
   * Checks the fate of every write once all is quiet.
   *
   * @param rows what all nodes hold
   * @param dead nodes that never came back
   */
  void checkFates(Map<Integer, Long> rows, Set<Integer> dead) {
    for (LocalWrite write : writes.values()) {
      Violation.check(
          write.delivered.size() <= 1, "%s was applied more than once: %s", write, write.delivered);
      boolean gone = write.lost || dead.contains(write.node);
      Violation.check(
          write.covered || gone || !write.delivered.isEmpty(), "%s was never replicated", write);
      boolean won = Objects.equals(rows.get(write.key), write.token);
      for (LocalWrite by : write.replacedBy) {
        Violation.check(
            !won || by.delivered.isEmpty(), "%s won, although %s had seen it", write, by);
      }
    }
  }
}
