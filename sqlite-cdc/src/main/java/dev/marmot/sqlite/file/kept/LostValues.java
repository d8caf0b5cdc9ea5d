package dev.marmot.sqlite.file.kept;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.LargeValue;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.file.codec.Slicer;
import java.util.List;
import java.util.stream.IntStream;

/** Leaves the large values that have not lost out of a conflict entry. Pure functions. */
final class LostValues {
  private LostValues() {}

  /** The same entry, whose image lacks the columns of such values. */
  static Conflict of(Conflict entry) {
    RowImage row = entry.losing();
    List<String> lost = entry.lostColumns();
    boolean partly =
        switch (entry.reason()) {
          case EQUAL -> true;
          case OVERWRITTEN, UNDONE -> !lost.isEmpty();
          default -> false;
        };
    if (!partly || row.values().stream().noneMatch(LostValues::isLarge)) {
      return entry;
    }
    List<String> columns = row.shape().columns();
    List<Integer> kept =
        IntStream.range(0, columns.size())
            .filter(it -> lost.contains(columns.get(it)) || !isLarge(row.values().get(it)))
            .boxed()
            .toList();
    List<Edit.Former> former =
        row.edit().former().stream()
            .map(
                it ->
                    new Edit.Former(kept.indexOf(it.column()), SqliteValue.Null.NULL, it.counter()))
            .toList();
    RowImage narrow =
        new RowImage(
            narrow(row.shape(), kept),
            row.key(),
            kept.stream().map(row.values()::get).toList(),
            false,
            false,
            row.keyHash());
    return entry.with(narrow.edited(new Edit(row.edit().kind(), former), false), entry.reason());
  }

  private static TableShape narrow(TableShape shape, List<Integer> kept) {
    List<Long> all = shape.ids().columns();
    int keys = all.size() - shape.columns().size();
    List<Long> ids =
        IntStream.range(0, all.size())
            .filter(it -> it < keys || kept.contains(it - keys))
            .mapToObj(all::get)
            .toList();
    return new TableShape(
        shape.table(),
        shape.rowidKey(),
        shape.keyColumns(),
        kept.stream().map(shape.columns()::get).toList(),
        new TableShape.Ids(shape.ids().table(), ids));
  }

  private static boolean isLarge(SqliteValue value) {
    return value instanceof LargeValue || Slicer.bytes(value) > ConflictEviction.LARGE;
  }
}
