package dev.marmot.sqlite.mirror;

import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.MergeTarget;
import dev.marmot.sqlite.apply.ReplicaRow;
import java.util.ArrayList;
import java.util.List;

/**
 * Recognises two inserts that mean one row, as those of a find-or-create
 * (docs/reference/conflicts.md#duplicates). Confined to one transaction of a mirror.
 */
record Duplicates(ApplyTransaction tx, ChangeSet changes) {
  private static final SqliteValue ZERO = new SqliteValue.Int(0);

  /**
   * Whether the earlier row lacks nothing of the insert but its increments. A counter that begins
   * above zero can be a count or a starting value, so it makes another row.
   *
   * @param insert with the first values of its counters
   */
  boolean losesNothing(RowImage insert, RowImage earlier) {
    MergeTarget target = tx.merging();
    ReplicaRow row = tx.row(insert);
    if (!insert.shape().equals(earlier.shape())
        || insert.values().size() != earlier.values().size()
        || target.isAlteredAfter(row, changes.origin(), changes.base())) {
      return false;
    }
    List<SqliteValue> values = new ArrayList<>(RowPatches.before(insert).values());
    for (int counter : target.groups(row).orElseThrow().counters()) {
      SqliteValue count = earlier.values().get(counter);
      if (!values.set(counter, count).equals(ZERO) || !(count instanceof SqliteValue.Int)) {
        return false;
      }
    }
    return target.areEqual(insert.content().with(values), earlier);
  }

  /** The part of an insert or a patch that adds to counters. */
  static RowImage increments(RowImage row) {
    List<Edit.Former> counts = row.edit().former().stream().filter(Edit.Former::counter).toList();
    return row.edited(new Edit(Edit.Kind.PATCH, counts), false);
  }

  /** The rest of a patch. */
  static RowImage withoutIncrements(RowImage patch) {
    List<Edit.Former> rest = patch.edit().former().stream().filter(it -> !it.counter()).toList();
    return patch.edited(new Edit(patch.edit().kind(), rest), patch.over());
  }
}
