package dev.marmot.sqlite.mirror;

import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.MergeTarget;
import dev.marmot.sqlite.apply.ReplicaRow;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The values that updates have replaced, for as long as the writer window has their positions. A
 * new constraint returns a row to them (docs/internals/merging.md#new-constraints). Confined to one
 * transaction of a mirror.
 */
public record EarlierValues(ApplyTransaction tx) {
  /** A larger value is not kept, so the history stays small beside the rows. */
  private static final int MAX_VALUE_BYTES = 1_024;

  private MergeTarget target() {
    return tx.merging();
  }

  /** Call before the rows are written. */
  public void keep(Applying applying, List<RowImage> rows) {
    List<RowImage> inverses = new ArrayList<>();
    for (RowImage row : rows) {
      Edit edit = row.edit();
      if (edit.isWhole()) {
        asPatch(tx.row(row)).ifPresent(patch -> inverses.add(inverse(patch)));
      } else if (edit.isPatch() && edit.kind() != Edit.Kind.UPSERT && !edit.former().isEmpty()) {
        inverses.add(inverse(row));
      }
    }
    if (!inverses.isEmpty()) {
      target().decisions().addInverses(applying.position(), applying.changes().file(), inverses);
    }
  }

  private Optional<RowImage> asPatch(ReplicaRow row) {
    RowImage image = row.image();
    return row.stored()
        .filter(
            it -> it.shape().equals(image.shape()) && it.values().size() == image.values().size())
        .flatMap(it -> target().groups(row).map(groups -> groups.diff(it.values(), image.values())))
        .map(edit -> image.edited(edit, false));
  }

  /** The patch that undoes this one; it has no other values. */
  private static RowImage inverse(RowImage patch) {
    SqliteValue[] values = new SqliteValue[patch.values().size()];
    Arrays.fill(values, SqliteValue.Null.NULL);
    List<Edit.Former> columns = new ArrayList<>(patch.edit().former().size());
    for (Edit.Former former : patch.edit().former()) {
      if (isSmall(former.value())) {
        values[former.column()] = former.value();
        SqliteValue now =
            former.counter() ? patch.values().get(former.column()) : SqliteValue.Null.NULL;
        columns.add(new Edit.Former(former.column(), now, former.counter()));
      }
    }
    return patch.plain().with(List.of(values)).edited(new Edit(Edit.Kind.PATCH, columns), false);
  }

  private static boolean isSmall(SqliteValue value) {
    return !(value instanceof SqliteValue.Text text && text.bytes().length > MAX_VALUE_BYTES)
        && !(value instanceof SqliteValue.Blob blob && blob.bytes().length > MAX_VALUE_BYTES);
  }

  /**
   * By key hash, the patches that undo the updates which an origin had not seen, the newest first.
   */
  Map<Long, List<RowImage>> unseenBy(ChangeSet changes, long windowStart) {
    long oldest = Math.max(windowStart, changes.shownOfAll() + 1);
    Map<Long, List<RowImage>> found = new HashMap<>();
    target()
        .decisions()
        .forEachInverse(
            oldest,
            changes.file(),
            (inverse, position) -> {
              if (position > changes.shownOrOthers(inverse.keyHash())) {
                found.computeIfAbsent(inverse.keyHash(), it -> new ArrayList<>(1)).add(inverse);
              }
            });
    return found;
  }
}
