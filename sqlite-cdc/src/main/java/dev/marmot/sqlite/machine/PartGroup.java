package dev.marmot.sqlite.machine;

import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.Plan.Action;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.mirror.WriterWindow;
import java.util.HashSet;
import java.util.Set;
import java.util.function.IntFunction;

/**
 * Consecutive parts of an entry that one capture has read. Immutable.
 *
 * @param header stands for all of them, without rows
 * @param end the slot behind the last one
 * @param asOne whether the outcome of one part can depend on another
 */
record PartGroup(ChangeSet header, int first, int end, long rows, boolean asOne) {
  /**
   * Reads the parts from one slot on, one at a time.
   *
   * @param own whether this very file has their rows
   */
  static PartGroup read(
      IntFunction<ChangeSet> parts,
      int first,
      int count,
      ApplyTransaction tx,
      WriterWindow window,
      boolean own) {
    boolean mayDefer = mayDefer(tx, own);
    ChangeSet head = parts.apply(first);
    ChangeSet header = head.since(head);
    boolean asOne = false;
    long rows = 0;
    int end = first;
    for (ChangeSet part = head;
        part != null && part.isCapturedWith(header);
        part = ++end < count ? parts.apply(end) : null) {
      header = part.since(header);
      rows += part.rows().size();
      asOne =
          asOne
              || window.seenBy(part).isContended(part)
              || (!own && changesKeys(part))
              || (mayDefer && isConstrained(part, tx));
    }
    return new PartGroup(header, first, end, rows, asOne && end > first + 1);
  }

  /** Whether the records alone show that no part can depend on another. */
  static boolean areIndependent(
      Action.ApplyParts action, ApplyTransaction tx, WriterWindow window, boolean own) {
    return action.plain()
        && !mayDefer(tx, own)
        && !window.seenBy(action.summary()).isContended(action.summary());
  }

  private static boolean mayDefer(ApplyTransaction tx, boolean own) {
    return !own && (tx.merging().hasPendingKeys() || tx.merging().deferrals().mayExist());
  }

  /** A row's two keys can be in different parts, and the history has to know that it is one row. */
  private static boolean changesKeys(ChangeSet part) {
    return part.rows().stream().anyMatch(it -> !it.edit().newKey().isEmpty());
  }

  /** A row that the file defers can keep out rows of other parts. */
  private static boolean isConstrained(ChangeSet part, ApplyTransaction tx) {
    Set<TableShape> tables = new HashSet<>();
    return part.rows().stream()
        .filter(it -> tables.add(it.shape()))
        .map(tx::row)
        .anyMatch(
            it ->
                it.hasUniqueIndexes() || tx.merging().constraints().isRelated(it.image().table()));
  }
}
