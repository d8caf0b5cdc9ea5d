package dev.marmot.sqlite.apply.merge;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.db.CastQuery;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Follows the foreign keys of a source, so that no row is written below a row other than the one
 * that it references there. Confined to the transaction of the merge.
 */
record Lineage(
    Connection target, Connection source, Map<String, TablePair> tables, MergeNotes notes) {

  /**
   * Turns such rows into orphans.
   *
   * @param written tables with rows that are to be written
   */
  void orphan(List<DeclaredReference> references, Set<String> written) throws SQLException {
    Set<String> above = new HashSet<>(written);
    Set<DeclaredReference> relevant = new HashSet<>();
    for (int before = -1; before != relevant.size(); ) {
      before = relevant.size();
      for (DeclaredReference reference : references) {
        if (above.contains(reference.child()) && tables.containsKey(reference.parent())) {
          relevant.add(reference);
          above.add(reference.parent());
        }
      }
    }
    for (DeclaredReference reference : relevant) {
      follow(reference, true);
    }
    if (notes.isAnyDisplaced()) {
      for (DeclaredReference reference : relevant) {
        follow(reference, false);
      }
      notes.orphanDescendants();
    }
  }

  /** Looks either at the references that find no parent in the source, or at the others. */
  private void follow(DeclaredReference reference, boolean dangling) throws SQLException {
    TablePair child = Objects.requireNonNull(tables.get(reference.child()));
    TablePair parent = Objects.requireNonNull(tables.get(reference.parent()));
    List<String> childKey = RowReader.keyNames(child.sourceSchema());
    List<String> parentKey = RowReader.keyNames(parent.sourceSchema());
    String sql =
        "SELECT %s,%s,%s FROM main.%s AS c LEFT JOIN main.%s AS p ON %s WHERE p.%s %s"
            .formatted(
                columns("c", childKey),
                columns("p", parentKey),
                columns("c", reference.from()),
                Sql.quote(reference.child()),
                Sql.quote(reference.parent()),
                reference.condition(),
                Sql.quote(parentKey.get(0)),
                dangling ? "ISNULL" : "NOTNULL");
    try (Query rows = new Query(source, sql);
        CastQuery inTarget = new CastQuery(target, values -> lookup(reference, values))) {
      rows.forEach(
          row -> {
            List<SqliteValue> key = row.values(0, childKey.size());
            List<SqliteValue> found = row.values(key.size(), parentKey.size());
            List<SqliteValue> values =
                row.values(key.size() + found.size(), reference.from().size());
            if (key.contains(SqliteValue.Null.NULL) || values.contains(SqliteValue.Null.NULL)) {
              return;
            }
            byte[] own = child.canonical(key);
            if (!found.contains(SqliteValue.Null.NULL)) {
              notes.child(parent.id(), parent.canonical(found), child.id(), own);
            } else if (notes.outcome(child.id(), own).writes()
                && inTarget.bind(values).number(0) == 1) {
              notes.decide(child.id(), own, RowOutcome.ORPHANED);
            }
          });
    }
  }

  private static String columns(String alias, List<String> names) {
    return names.stream()
        .map(name -> alias + "." + Sql.quote(name))
        .collect(Collectors.joining(","));
  }

  private static String lookup(DeclaredReference reference, CastQuery.Parameters values) {
    return IntStream.range(0, reference.to().size())
        .mapToObj(i -> Sql.quote(reference.to().get(i)) + "=+" + values.at(i + 1))
        .collect(
            Collectors.joining(
                " AND ", "SELECT 1 FROM main." + Sql.quote(reference.parent()) + " WHERE ", ""));
  }
}
