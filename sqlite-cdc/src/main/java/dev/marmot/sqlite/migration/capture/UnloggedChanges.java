package dev.marmot.sqlite.migration.capture;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.db.CastQuery;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.ddl.ColumnDeclarations;
import dev.marmot.sqlite.file.ddl.MigratedColumn;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.migration.capture.Layout.Table;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Proves that a table whose triggers were in place has not changed behind their back, so that it
 * need not be compared (docs/internals/schema.md#which-rows-changed). Confined to one thread.
 *
 * <ul>
 *   <li>Triggers that were dropped and created again, as in SQLite's twelve steps, stand behind the
 *       {@code TriggerMarker}.
 *   <li>A text that was edited through {@code writable_schema} must declare the old columns as
 *       before.
 *   <li>No column was dropped and added again if the last old one has two different values in rows
 *       that are not logged. A new column would have only its default.
 *   <li>REPLACE has deleted nothing if, apart from the logged keys, the table has as many rows as
 *       before.
 * </ul>
 *
 * @param match the table's columns, matched by name
 * @param logged what the application has written since the former state
 * @param former empty when no read snapshot shows it
 * @param oneStatement at most one statement has changed the schema
 */
record UnloggedChanges(
    ColumnMatch match,
    Connection now,
    LoggedKeys logged,
    Optional<FormerTable> former,
    boolean oneStatement) {
  /** The table in the read snapshot from before the change. */
  record FormerTable(Connection connection, Table table) {}

  private MigratedTable known() {
    return match.known();
  }

  private Table table() {
    return match.after();
  }

  /** Which columns stay, if it is certain that they kept their values in all rows not logged. */
  Optional<ColumnMatch> provenColumns() throws SQLException {
    if (oneStatement && match.added().isEmpty() && match.gone().size() == 1) {
      return Optional.of(match).filter(UnloggedChanges::declaredAlike);
    }
    Optional<ColumnMatch> byPlace = match.byPlace().filter(UnloggedChanges::declaredAlike);
    return byPlace.isPresent() && (oneStatement || noColumnWasDropped())
        ? byPlace
        : Optional.empty();
  }

  /** Otherwise the text was edited, and rows may read differently. */
  static boolean declaredAlike(ColumnMatch columns) {
    if (columns.known().sql().equals(columns.after().named().sql())) {
      return true;
    }
    ColumnDeclarations before = ColumnDeclarations.of(columns.known());
    ColumnDeclarations after = ColumnDeclarations.of(columns.after().named());
    return columns.staying().entrySet().stream()
        .allMatch(column -> before.sameAs(column.getValue().name(), after, column.getKey()));
  }

  /**
   * After a drop, the last place would hold a new column, which has one value in all rows that are
   * not logged. A column with two values there is therefore old, and so are all before it. A last
   * column that has and had one value is unchanged either way, and the one before it decides.
   */
  private boolean noColumnWasDropped() throws SQLException {
    for (int place = known().columns().size() - 1; place >= 0; place--) {
      MigratedColumn column = known().columns().get(place);
      if (known().key().contains(column.id())) {
        return true;
      }
      String name = Sql.quote(table().columns().get(place).name());
      String rows = " FROM main." + Sql.quote(table().schema().name()) + " WHERE ";
      List<SqliteValue> first = new ArrayList<>();
      try (Query query = new Query(now, "SELECT " + name + rows + logged.without() + " LIMIT 1")) {
        query.forEach(row -> first.addAll(row.values(0, 1)));
      }
      if (first.isEmpty()) {
        return false;
      }
      if (hasOther(now, rows, name, first, " AND " + logged.without())) {
        return true;
      }
      String formerRows = " FROM main." + Sql.quote(known().name()) + " WHERE ";
      if (former.isEmpty()
          || hasMoved(column, place)
          || hasOther(former.get().connection(), formerRows, Sql.quote(column.name()), first, "")) {
        return false;
      }
    }
    return true;
  }

  /** Its name is then better evidence than its place, and other nodes may be writing to it. */
  private boolean hasMoved(MigratedColumn column, int place) {
    return match.staying().containsValue(column)
        && !column.equals(match.staying().get(table().columns().get(place).name()));
  }

  /** The condition that a column has another value or storage class. */
  static String differs(String column, String value) {
    return "NOT " + Sql.identical(column, value);
  }

  private static boolean hasOther(
      Connection file, String rows, String column, List<SqliteValue> value, String also)
      throws SQLException {
    try (CastQuery query =
        new CastQuery(
            file, p -> "SELECT EXISTS(SELECT 1" + rows + differs(column, p.at(1)) + also + ")")) {
      return query.bind(value).number(0) != 0;
    }
  }

  /**
   * Whether it is certain that no row was deleted without being logged.
   *
   * @param stricter the table has a UNIQUE constraint that it did not have
   */
  boolean noRowVanished(boolean stricter) throws SQLException {
    if ((oneStatement && !stricter) || !logged.any(now)) {
      return true;
    }
    if (former.isEmpty()) {
      return false;
    }
    return TableComparison.hasAsManyBesides(
        former.get().connection(), former.get().table().schema(), now, logged);
  }
}
