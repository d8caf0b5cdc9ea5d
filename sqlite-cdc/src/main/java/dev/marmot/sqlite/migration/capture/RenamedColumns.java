package dev.marmot.sqlite.migration.capture;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.ddl.MigratedColumn;
import dev.marmot.sqlite.file.ddl.StoredColumn;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Tells whether a column that is gone and one that is new are the same under another name: they are
 * when their values are. Tools rename a column and rebuild its table in one transaction, and then
 * nothing else tells. Confined to one thread.
 *
 * <p>The application may have gone on writing since, so a few rows may differ. They are found by
 * the comparison that follows, as all rows are if a column is taken for another one.
 */
final class RenamedColumns implements TableComparison.Visitor {
  /** So many rows must be equal for one that is not. */
  private static final int EQUAL = 10;

  /** After so many rows that differ, a pair is given up unless enough were equal before. */
  private static final int ENOUGH = 1000;

  private final List<Pair> pairs = new ArrayList<>();

  /** Without any row, only places tell. */
  RenamedColumns(
      List<MigratedColumn> gone,
      List<MigratedColumn> before,
      List<MigratedColumn> added,
      List<StoredColumn> after) {
    List<String> names = after.stream().map(StoredColumn::name).toList();
    for (int i = 0; i < gone.size(); i++) {
      for (int j = 0; j < added.size(); j++) {
        boolean samePlace = names.indexOf(added.get(j).name()) == before.indexOf(gone.get(i));
        pairs.add(new Pair(gone.get(i), i, added.get(j), j, samePlace));
      }
    }
  }

  @Override
  public boolean visit(List<SqliteValue> was, List<SqliteValue> is) {
    boolean more = false;
    for (Pair pair : pairs) {
      pair.look(was.get(pair.wasAt), is.get(pair.isAt));
      more |= pair.different < ENOUGH || pair.byValues();
    }
    return more;
  }

  /** The former column by the name of the present one. */
  Map<String, MigratedColumn> found() {
    Map<String, MigratedColumn> found = new HashMap<>();
    pairs.stream().filter(Pair::byValues).forEach(pair -> pair.addTo(found));
    pairs.stream().filter(Pair::byPlace).forEach(pair -> pair.addTo(found));
    return found;
  }

  /** A column that is gone, one that is new, and what rows say of them. */
  private static final class Pair {
    private final MigratedColumn gone;
    private final int wasAt;
    private final MigratedColumn added;
    private final int isAt;
    private final boolean samePlace;
    private long equal;
    private long different;

    Pair(MigratedColumn gone, int wasAt, MigratedColumn added, int isAt, boolean samePlace) {
      this.gone = gone;
      this.wasAt = wasAt;
      this.added = added;
      this.isAt = isAt;
      this.samePlace = samePlace;
    }

    void look(SqliteValue was, SqliteValue is) {
      if (!was.equals(is)) {
        different++;
      } else if (!is.equals(added.fill())) {
        equal++; // a column that was only added holds its fill everywhere
      }
    }

    boolean byValues() {
      return equal > 0 && equal >= different * EQUAL;
    }

    boolean byPlace() {
      return samePlace && equal == 0 && different == 0;
    }

    void addTo(Map<String, MigratedColumn> found) {
      if (!found.containsValue(gone)) {
        found.putIfAbsent(added.name(), gone);
      }
    }
  }
}
