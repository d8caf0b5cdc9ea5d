package dev.marmot.sqlite;

import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/** Applies patches to rows (docs/internals/merging.md#ordering). Pure functions. */
public final class RowPatches {
  private RowPatches() {}

  /** The row as the writer of a patch had it before. */
  public static RowImage before(RowImage patch) {
    List<SqliteValue> values = new ArrayList<>(patch.values());
    patch.edit().former().forEach(former -> values.set(former.column(), former.value()));
    return patch.content().with(values);
  }

  /** What a row, or a tombstone, becomes. The result has the columns of the edited image. */
  public static RowImage apply(RowImage row, RowImage edited) {
    if (!edited.edit().isPatch()) {
      return edited.content();
    }
    if (edited.tombstone() || row.tombstone()) {
      return edited.edit().claims() ? edited.content() : row.content();
    }
    List<SqliteValue> values = new ArrayList<>(valuesFor(row, edited));
    for (Edit.Former former : edited.edit().former()) {
      SqliteValue after = edited.values().get(former.column());
      values.set(former.column(), sum(values.get(former.column()), former, after).orElse(after));
    }
    return edited.content().with(values);
  }

  /** The columns in which a patch replaces a value that its writer had not seen. */
  public static List<Integer> overwritten(RowImage row, RowImage patch) {
    List<SqliteValue> values = valuesFor(row, patch);
    List<Integer> columns = new ArrayList<>();
    for (Edit.Former former : patch.edit().former()) {
      SqliteValue value = values.get(former.column());
      if (!value.equals(former.value())
          && sum(value, former, patch.values().get(former.column())).isEmpty()) {
        columns.add(former.column());
      }
    }
    return columns;
  }

  /** The part of a patch that changes the chosen columns. */
  public static RowImage part(RowImage patch, IntPredicate columns) {
    List<Edit.Former> former =
        patch.edit().former().stream().filter(it -> columns.test(it.column())).toList();
    return patch.edited(new Edit(patch.edit().kind(), former), false);
  }

  /** An image whose edit leaves these columns out. */
  public static RowImage without(RowImage image, List<Integer> columns) {
    Edit edit = image.edit();
    List<Edit.Former> former =
        edit.former().stream().filter(it -> !columns.contains(it.column())).toList();
    return image.edited(new Edit(edit.kind(), former, edit.newKey()), image.over());
  }

  /** A row as the image of a conflict entry, which names the columns that another version lacks. */
  public static RowImage losing(RowImage row, RowImage kept) {
    List<Edit.Former> lost =
        differing(row, kept).stream()
            .map(column -> new Edit.Former(column, SqliteValue.Null.NULL, false))
            .toList();
    return row.plain().edited(new Edit(Edit.Kind.PATCH, lost), false);
  }

  /**
   * A patch that also has the changed columns of another one, as far as its shape has them.
   *
   * @param otherWins whose value counts in a column that both have changed
   */
  public static RowImage united(RowImage patch, RowImage other, boolean otherWins) {
    List<SqliteValue> values = new ArrayList<>(patch.values());
    Map<Integer, Edit.Former> changed = new TreeMap<>();
    patch.edit().former().forEach(it -> changed.put(it.column(), it));
    for (Edit.Former its : other.edit().former()) {
      int column = patch.shape().columns().indexOf(other.shape().columns().get(its.column()));
      if (column >= 0
          && (changed.put(column, new Edit.Former(column, its.value(), its.counter())) == null
              || otherWins)) {
        values.set(column, other.values().get(its.column()));
      }
    }
    return patch
        .with(values)
        .edited(new Edit(patch.edit().kind(), List.copyOf(changed.values())), false);
  }

  /** The columns in which two versions of one shape differ. */
  public static List<Integer> differing(RowImage one, RowImage other) {
    return IntStream.range(0, one.values().size())
        .filter(column -> !one.values().get(column).equals(other.values().get(column)))
        .boxed()
        .toList();
  }

  /** A row's values in the columns of another image, which supplies those that the row lacks. */
  public static List<SqliteValue> valuesFor(RowImage row, RowImage other) {
    List<String> columns = other.shape().columns();
    if (row.shape().columns().equals(columns)) {
      return row.values();
    }
    List<SqliteValue> values = new ArrayList<>(other.values());
    for (int i = 0; i < columns.size(); i++) {
      int place = row.shape().columns().indexOf(columns.get(i));
      if (place >= 0) {
        values.set(i, row.values().get(place));
      }
    }
    return values;
  }

  private static Optional<SqliteValue> sum(
      SqliteValue value, Edit.Former former, SqliteValue after) {
    return former.counter() ? shifted(value, former.value(), after) : Optional.empty();
  }

  /** A value plus {@code to - from}; empty unless all three are integers and the result is one. */
  static Optional<SqliteValue> shifted(SqliteValue value, SqliteValue from, SqliteValue to) {
    if (!(value instanceof SqliteValue.Int base
        && from instanceof SqliteValue.Int before
        && to instanceof SqliteValue.Int after)) {
      return Optional.empty();
    }
    BigInteger sum =
        BigInteger.valueOf(base.value())
            .add(BigInteger.valueOf(after.value()))
            .subtract(BigInteger.valueOf(before.value()));
    return sum.bitLength() < Long.SIZE
        ? Optional.of(new SqliteValue.Int(sum.longValue()))
        : Optional.empty();
  }
}
