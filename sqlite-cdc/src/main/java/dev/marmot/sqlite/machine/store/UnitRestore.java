package dev.marmot.sqlite.machine.store;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.apply.UniqueColumns;
import dev.marmot.sqlite.file.db.LargeValues;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SqliteError;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Writes a removed row's dependents back, as an application would. It replaces no row and leaves no
 * orphan. Confined to one write transaction, which the caller rolls back after an exception.
 */
public final class UnitRestore {
  private final Connection connection;
  private final DatabaseSchema schema;
  private final ConflictUnits units;

  /** For what referenced a logged row, the values to reference now. */
  private final Map<ConflictUnits.Link, List<SqliteValue>> successors = new HashMap<>();

  /**
   * What was restored.
   *
   * @param parent the row that has the dependents now
   * @param left how many lack another parent
   */
  public record Result(RowImage parent, List<Conflict> dependents, int left) {}

  UnitRestore(Connection connection, DatabaseSchema schema, ConflictUnits units) {
    this.connection = connection;
    this.schema = schema;
    this.units = units;
  }

  /**
   * @param values for the removed row; without any, the winner gets the dependents
   * @throws IllegalArgumentException with the reason and a remedy
   */
  Result run(Conflict root, Map<String, SqliteValue> values, List<Conflict> members)
      throws SQLException {
    RowImage parent = values.isEmpty() ? winner(root) : insertWith(root.losing(), values);
    succeed(root.losing(), parent);
    Set<ConflictUnits.Link> awaited = new HashSet<>();
    members.forEach(it -> awaited.addAll(units.targets(it.losing())));
    List<Conflict> restored = new ArrayList<>();
    List<Conflict> left = members;
    int before;
    do {
      before = restored.size();
      List<Conflict> later = new ArrayList<>();
      for (Conflict member : left) {
        (restore(member.losing(), awaited) ? restored : later).add(member);
      }
      left = later;
    } while (restored.size() > before);
    if (!values.isEmpty() && !hasParents(parent)) {
      throw new IllegalArgumentException(
          "a row that it references is gone; restore that first, or set the reference too");
    }
    return new Result(parent, restored, left.size());
  }

  private RowImage winner(Conflict root) throws SQLException {
    RowImage loser = root.losing();
    if (root.reason() == Conflict.Reason.INSERTED_TWICE) {
      return stored(loser)
          .orElseThrow(() -> new IllegalArgumentException("no row has its key now; use --set"));
    }
    TableSchema table = LosingRows.unchangedTable(schema, loser);
    List<StoredRow> winners =
        UniqueColumns.collidersIn(connection, table, loser).stream().distinct().toList();
    if (winners.size() != 1) {
      throw new IllegalArgumentException(
          winners.size() + " rows have its UNIQUE values now, so none is the winner; use --set");
    }
    return winners.get(0).image(table.shape(), 0);
  }

  private RowImage insertWith(RowImage loser, Map<String, SqliteValue> values) throws SQLException {
    NamedRow row = new NamedRow(withNewColumns(loser));
    for (Map.Entry<String, SqliteValue> value : values.entrySet()) {
      String column = Sql.fold(value.getKey());
      if (!row.has(column)) {
        throw new IllegalArgumentException(
            "table %s has no stored column %s; name one of %s"
                .formatted(loser.table(), value.getKey(), row.row().shape().columns()));
      }
      row = row.with(List.of(column), List.of(value.getValue()));
    }
    if (row.row().key().contains(SqliteValue.Null.NULL) || stored(row.row()).isPresent()) {
      throw new IllegalArgumentException(
          "its key is NULL or taken; unless it is restored already, set another key");
    }
    return write(row.row(), List.of());
  }

  /** Columns that its table has gained since get their defaults, as in an INSERT without them. */
  private RowImage withNewColumns(RowImage row) throws SQLException {
    List<String> logged = row.shape().columns();
    TableSchema table = LosingRows.table(schema, row).orElse(null);
    if (table == null || row.tombstone() || !table.columns().containsAll(logged)) {
      return row;
    }
    List<SqliteValue> values = new ArrayList<>();
    for (String column : table.columns()) {
      int place = logged.indexOf(column);
      values.add(place < 0 ? defaultOf(table, column) : row.values().get(place));
    }
    return new RowImage(table.shape(), row.key(), values, false, false, row.keyHash());
  }

  /** NULL if only the application can compute it. */
  private SqliteValue defaultOf(TableSchema table, String column) throws SQLException {
    List<String> sql = new ArrayList<>(1);
    try (Query declared =
        new Query(
            connection,
            "SELECT ifnull(dflt_value,'NULL') FROM pragma_table_xinfo(?1,'main') WHERE name=?2")) {
      declared.bind(1, table.name()).bind(2, column).forEach(row -> sql.add(row.text(0)));
    }
    List<SqliteValue> value = new ArrayList<>(1);
    try (Query query = new Query(connection, "SELECT " + sql.getFirst())) {
      query.forEach(row -> value.addAll(row.values(0, 1)));
    } catch (SQLException e) {
      if (!SqliteError.isStatementFault(e)) {
        throw e;
      }
      return SqliteValue.Null.NULL;
    }
    return value.getFirst();
  }

  /** False while it lacks a parent. */
  private boolean restore(RowImage logged, Set<ConflictUnits.Link> awaited) throws SQLException {
    NamedRow row = new NamedRow(logged);
    List<String> references = new ArrayList<>();
    for (ConflictUnits.Link link : units.parents(logged)) {
      List<SqliteValue> now = successors.get(link);
      if (now != null) {
        row = row.with(link.key().from(), now);
        references.addAll(link.key().from());
      } else if (awaited.contains(link)) {
        return false;
      }
    }
    if (!hasParents(row.row())) {
      return false;
    }
    Optional<RowImage> there = stored(row.row());
    if (there.isPresent() && !isSameRow(there.get(), logged, row, references)) {
      throw new IllegalArgumentException(
          "another row has the key of one of its dependents in table %s; delete that row, or use --set"
              .formatted(logged.table()));
    }
    boolean done =
        there.isPresent() && new NamedRow(there.get()).get(references).equals(row.get(references));
    succeed(logged, done ? there.get() : write(row.row(), references));
    return true;
  }

  /** A row that has stayed has lost its reference at most, and keeps its newer values. */
  private static boolean isSameRow(
      RowImage there, RowImage logged, NamedRow wanted, List<String> references) {
    List<SqliteValue> found = new NamedRow(there).get(references);
    return there.sameContent(wanted.row())
        || (there.key().equals(logged.key())
            && (found.contains(SqliteValue.Null.NULL)
                || found.equals(new NamedRow(logged).get(references))
                || found.equals(wanted.get(references))));
  }

  private void succeed(RowImage logged, RowImage now) {
    units
        .targets(logged)
        .forEach(link -> successors.put(link, new NamedRow(now).get(link.key().to())));
  }

  private boolean hasParents(RowImage row) throws SQLException {
    for (ConflictUnits.Link link : units.parents(row)) {
      if (!link.key().hasParent(connection, new NamedRow(row).get(link.key().from()))) {
        return false;
      }
    }
    return true;
  }

  private Optional<RowImage> stored(RowImage row) throws SQLException {
    try (RowReader reader =
        new RowReader(connection, LosingRows.unchangedTable(schema, row), LargeValues.COMPARED)) {
      return Optional.ofNullable(reader.find(row.key()))
          .map(it -> it.image(row.shape(), row.keyHash()));
    }
  }

  /** Returns the row as SQLite has stored it. */
  private RowImage write(RowImage row, List<String> references) throws SQLException {
    // A constraint with ON CONFLICT REPLACE would delete the other row.
    if (LosingRows.collides(connection, schema, row)) {
      throw new IllegalArgumentException(
          "another row of table %s has a UNIQUE value that it needs; change that row, or use --set with a free value"
              .formatted(row.table()));
    }
    try {
      LosingRows.write(
          connection,
          schema,
          row,
          row.shape().columns().stream().filter(it -> references.contains(Sql.fold(it))).toList());
    } catch (SQLException e) {
      if (!SqliteError.refusesRow(e)) {
        throw e;
      }
      throw new IllegalArgumentException(
          SqliteError.reason(e) + "; set a value that the table accepts", e);
    }
    return stored(row)
        .orElseThrow(
            () ->
                new IllegalArgumentException(
                    "a trigger of table " + row.table() + " discards the row; insert it with SQL"));
  }
}
