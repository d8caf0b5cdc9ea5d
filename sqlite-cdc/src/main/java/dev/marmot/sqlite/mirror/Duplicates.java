package dev.marmot.sqlite.mirror;

import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.ColumnGroups;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.MergeTarget;
import dev.marmot.sqlite.apply.ReplicaRow;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;

/**
 * Recognises two inserts that mean one row, as those of a find-or-create
 * (docs/concepts/conflicts.md#duplicates). Confined to one transaction of a mirror.
 */
record Duplicates(ApplyTransaction tx, ChangeSet changes) {
  private static final SqliteValue ZERO = new SqliteValue.Int(0);

  /**
   * Whether the earlier row lacks nothing of the insert but its {@link #additions}. A counter that
   * begins above zero can be a count or a starting value, so it makes another row.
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
    List<SqliteValue> values = new ArrayList<>(RowPatches.before(increments(insert)).values());
    for (int counter : target.groups(row).orElseThrow().counters()) {
      SqliteValue count = earlier.values().get(counter);
      if (!values.set(counter, count).equals(ZERO) || !(count instanceof SqliteValue.Int)) {
        return false;
      }
    }
    RowImage later = insert.content().with(values);
    return target.areEqual(withChoices(later, earlier), withChoices(earlier, later));
  }

  /** A row that has the other one's values in the groups which it has left at their defaults. */
  private RowImage withChoices(RowImage row, RowImage other) {
    MergeTarget target = tx.merging();
    List<Integer> differing = RowPatches.differing(row, other);
    if (differing.isEmpty() || target.overwrites(row.table())) {
      return row;
    }
    ColumnGroups groups = target.groups(tx.row(row)).orElseThrow();
    Map<Integer, SqliteValue> defaults = target.defaults(tx.row(row));
    List<SqliteValue> values = new ArrayList<>(row.values());
    for (List<Integer> group : groups.groups()) {
      List<Integer> open = group.stream().filter(differing::contains).toList();
      if (Collections.disjoint(open, groups.unique())
          && open.stream().allMatch(it -> values.get(it).equals(defaults.get(it)))) {
        open.forEach(it -> values.set(it, other.values().get(it)));
      }
    }
    return row.with(values);
  }

  /** The patch with a duplicate's increments, and its choices where the earlier row has none. */
  RowImage additions(RowImage insert, RowImage earlier) {
    RowImage choices = RowPatches.losing(withChoices(earlier, insert), earlier);
    return RowPatches.united(increments(insert), choices, true);
  }

  /** A duplicate under the earlier row's key, as an update that also sets its times. */
  RowImage asUpdate(RowImage insert, RowImage earlier) {
    RowImage row = withChoices(insert, earlier);
    List<SqliteValue> former = new ArrayList<>(row.values());
    RowPatches.differing(withChoices(earlier, insert), earlier)
        .forEach(column -> former.set(column, earlier.values().get(column)));
    return row.edited(tx.merging().groups(tx.row(row)).orElseThrow().upsert(former), false);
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
