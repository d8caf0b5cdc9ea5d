package dev.marmot.node.simulation.schema;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * What the applications of one race have done to the column {@code note}, and when by their own
 * clocks. No note is written twice. Confined to the test's thread.
 */
final class NewestNotes {
  private final List<Write> writes = new ArrayList<>();

  /**
   * A commit that has written a row, and perhaps its note.
   *
   * @param claims its key and its code, by either of which another row can replace it
   */
  record Write(
      String row, int node, long millis, String before, String after, Set<List<String>> claims) {
    boolean setsNote() {
      return !before.equals(after);
    }
  }

  void clear() {
    writes.clear();
  }

  void wrote(Write write) {
    writes.add(write);
  }

  private Stream<Write> of(String row) {
    return writes.stream().filter(it -> it.row().equals(row));
  }

  private Optional<Write> setting(String note) {
    return writes.stream().filter(it -> it.setsNote() && it.after().equals(note)).findFirst();
  }

  /** The new notes of a row that no application has replaced. */
  List<String> unreplaced(String row) {
    return of(row)
        .filter(Write::setsNote)
        .map(Write::after)
        .filter(note -> of(row).noneMatch(it -> it.setsNote() && it.before().equals(note)))
        .toList();
  }

  /** Whether that node has written the note, unless it is older than the race. */
  boolean mayBeOf(String note, int node) {
    return setting(note).filter(it -> it.node() != node).isEmpty();
  }

  /**
   * Whether another node has a write that is no older, by its clock or in truth, and that the
   * note's writer had not seen. The writes that one node makes of a row can travel together, and
   * then all have the newest time.
   *
   * @param whole whether any write of its row replaces the note
   * @param replaced whether another row with its key or code can, too
   */
  boolean mayLose(String row, String note, boolean whole, boolean replaced) {
    return setting(note).stream()
        .allMatch(
            loser ->
                writes.stream()
                    .filter(
                        it ->
                            it.row().equals(row)
                                || (replaced && !Collections.disjoint(it.claims(), loser.claims())))
                    .filter(it -> it.node() != loser.node())
                    .filter(
                        it ->
                            whole
                                || !it.row().equals(row)
                                || (it.setsNote() && !hasSeen(loser, it)))
                    .anyMatch(
                        it ->
                            lastMillis(it.row(), it.node()) >= loser.millis()
                                || writes.indexOf(it) > writes.indexOf(loser)));
  }

  private boolean hasSeen(Write write, Write earlier) {
    return setting(write.before())
        .filter(it -> it.equals(earlier) || hasSeen(it, earlier))
        .isPresent();
  }

  private long lastMillis(String row, int node) {
    return of(row).filter(it -> it.node() == node).mapToLong(Write::millis).max().orElseThrow();
  }
}
