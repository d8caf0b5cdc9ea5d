package dev.marmot.sqlite.migration.apply;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.ObjectText;
import dev.marmot.sqlite.file.ddl.SchemaObject;
import dev.marmot.sqlite.file.ddl.TableText;
import dev.marmot.sqlite.file.triggers.HookSql;
import dev.marmot.sqlite.migration.apply.SchemaRows.SchemaRow;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * A large table as it is to be, beside the one that there is. It is filled in short transactions
 * while the application goes on writing to the old one; what is written meanwhile is in the change
 * log. Confined to the applier's thread.
 */
final class PreparedTable {
  static final String NEW = Sql.OWN_PREFIX + "new_";
  static final String OLD = Sql.OWN_PREFIX + "old_";

  private static final int FIRST_ROWS = 500;

  /** Fewer keys are left to the transaction that exchanges the tables. */
  private static final long FEW_KEYS = 500;

  private static final int MOST_ROUNDS = 20;

  private final Connection connection;
  private final MigratedTable from;
  private final MigratedTable to;
  private final MigratedTable copy;
  private final List<SchemaObject> indexes;
  private final long number;
  private long caughtUp;
  private long copied;

  /**
   * Makes nothing yet.
   *
   * @param from as it is in the file
   * @param to with the same name and key
   * @param indexes of the table as it is to be
   * @param number under which the hooks log its keys
   */
  PreparedTable(
      Connection connection,
      MigratedTable from,
      MigratedTable to,
      List<SchemaObject> indexes,
      long number) {
    this.connection = connection;
    this.from = from;
    this.to = to;
    this.indexes = indexes;
    this.number = number;
    String place = NEW + Long.toHexString(to.id());
    String sql = bare(to.sql(), place);
    this.copy = new MigratedTable(to.id(), place, sql, to.columns(), to.key());
  }

  MigratedTable table() {
    return to;
  }

  /** The indexes that it has. */
  List<SchemaObject> indexes() {
    return indexes;
  }

  /**
   * Creates the copy and fills it.
   *
   * @param writer makes the table
   * @param most how long the application may be kept from writing
   * @return false if it cannot be used
   */
  boolean fill(SchemaWriter writer, Duration most) throws SQLException {
    List<LateIndex> late = new ArrayList<>();
    RowCopy rows = writer.write("prepare table " + to.name(), () -> create(late));
    StepSize steps = new StepSize(writer, FIRST_ROWS, most);
    copy(rows, steps, writer);
    for (LateIndex index : late) {
      // The others have no entries meanwhile: they would be written again in this one's order.
      show(writer, late, other -> other.equals(index) ? index.growing() : other.empty());
      index.fill(
          connection,
          new StepSize(writer, FIRST_ROWS, most),
          writer,
          "fill an index of table " + to.name());
    }
    show(writer, late, LateIndex::sql);
    for (LateIndex index : late) {
      if (!index.complete(connection)) {
        return false;
      }
    }
    for (int round = 0; round < MOST_ROUNDS && newestKey() - caughtUp > FEW_KEYS; round++) {
      long newest = newestKey();
      while (caughtUp < newest) {
        caughtUp =
            steps.run(
                connection,
                "fill table " + to.name(),
                count -> catchUp(Math.min(newest, caughtUp + count)));
      }
    }
    return true;
  }

  private void copy(RowCopy rows, StepSize steps, SchemaWriter writer) throws SQLException {
    String what = "fill table " + to.name();
    long all = Statements.number(connection, "SELECT count(*) FROM main." + Sql.quote(from.name()));
    Optional<List<SqliteValue>> last = Optional.of(List.of());
    while (last.isPresent()) {
      writer.progress(what, copied, all);
      List<SqliteValue> after = last.get();
      last =
          steps.run(
              connection,
              what,
              count -> {
                copied += count;
                return rows.next(after, count);
              });
    }
  }

  private RowCopy create(List<LateIndex> late) throws SQLException {
    new SchemaRows(connection).createTable(copy.name(), copy.sql());
    for (int i = 0; i < indexes.size(); i++) {
      String sql = ObjectText.index(indexes.get(i).sql(), index(i), copy.name());
      Statements.execute(connection, sql);
      LateIndex.of(copy, index(i), sql)
          .filter(index -> index.countable(connection))
          .ifPresent(late::add);
    }
    LateIndex.write(new SchemaRows(connection), late, LateIndex::empty);
    caughtUp = newestKey();
    return new RowCopy(connection, from, from.name(), copy);
  }

  private void show(SchemaWriter writer, List<LateIndex> late, Function<LateIndex, String> text)
      throws SQLException {
    if (!late.isEmpty()) {
      var unused =
          writer.write(
              "prepare table " + to.name(),
              () -> {
                LateIndex.write(new SchemaRows(connection), late, text);
                return true;
              });
    }
  }

  private String index(int number) {
    return copy.name() + "_" + number;
  }

  private long newestKey() throws SQLException {
    return Statements.number(connection, "SELECT max(seq) FROM main.__marmot_change_log");
  }

  /** Copies the rows anew whose keys were logged since; in a transaction. */
  boolean catchUp() throws SQLException {
    caughtUp = catchUp(newestKey());
    return true;
  }

  private long catchUp(long until) throws SQLException {
    Statements.execute(
        connection,
        "DELETE FROM main." + Sql.quote(copy.name()) + " WHERE " + isLogged(copy, until));
    new RowCopy(connection, from, from.name(), copy).where(isLogged(from, until));
    return until;
  }

  private String isLogged(MigratedTable table, long until) {
    String columns =
        table.key().stream()
            .map(id -> Sql.quote(table.column(id).orElseThrow().name()))
            .collect(Collectors.joining(","));
    String logged =
        IntStream.range(0, table.key().size())
            .mapToObj(i -> "k" + i)
            .collect(Collectors.joining(","));
    return "(%s) IN (SELECT %s FROM main.__marmot_change_log WHERE seq>%d AND seq<=%d AND abs(tbl)%%%d=%d)"
        .formatted(columns, logged, caughtUp, until, HookSql.RESENT, number);
  }

  /** The two tables exchange their names, with their indexes. Triggers stay with the name. */
  void exchange(SchemaRows schema) throws SQLException {
    String old = OLD + Long.toHexString(to.id());
    List<SchemaRow> changed = new ArrayList<>();
    Map<Long, Long> moves = new LinkedHashMap<>();
    List<SchemaRow> rows = schema.read();
    long end = rows.get(rows.size() - 1).place();
    long place = 0;
    for (SchemaRow row : rows) {
      if (Sql.fold(row.table()).equals(Sql.fold(from.name())) && !row.type().equals("trigger")) {
        changed.add(away(row, old));
        moves.put(row.place(), ++end);
        place = row.type().equals("table") ? row.place() : place;
      } else if (row.table().equals(copy.name())) {
        changed.add(here(row));
        if (row.type().equals("table")) {
          moves.put(row.place(), place);
        }
      }
    }
    schema.write(changed, moves);
    Sequences.forget(connection, copy.name());
  }

  /** A table that is to go, with all its rows, gives its name and those of its indexes free. */
  static void putAway(Connection connection, SchemaRows schema, MigratedTable table)
      throws SQLException {
    List<SchemaRow> changed = new ArrayList<>();
    for (SchemaRow row : schema.read()) {
      if (!Sql.fold(row.table()).equals(Sql.fold(table.name()))) {
        continue;
      }
      if (row.type().equals("trigger")) {
        Statements.execute(connection, "DROP TRIGGER main." + Sql.quote(row.name()));
      } else {
        changed.add(away(row, OLD + Long.toHexString(table.id())));
      }
    }
    schema.write(changed);
    Sequences.forget(connection, table.name());
  }

  /** An application that removes a row here must not be told of rows that it does not know. */
  private static String bare(String sql, String name) {
    return TableText.parse(sql).withoutForeignKeys().named(name);
  }

  private static SchemaRow away(SchemaRow row, String old) {
    if (row.type().equals("table")) {
      return new SchemaRow(row.place(), row.type(), old, old, bare(row.sql(), old));
    }
    String name = old + "_" + row.place();
    return row.sql().isEmpty()
        ? row.automatic(old)
        : new SchemaRow(row.place(), row.type(), name, old, ObjectText.index(row.sql(), name, old));
  }

  private SchemaRow here(SchemaRow row) {
    if (row.type().equals("table")) {
      return new SchemaRow(row.place(), row.type(), to.name(), to.name(), to.sql());
    }
    for (int i = 0; i < indexes.size(); i++) {
      if (row.name().equals(index(i))) {
        SchemaObject index = indexes.get(i);
        return new SchemaRow(row.place(), row.type(), index.name(), to.name(), index.sql());
      }
    }
    return row.automatic(to.name());
  }
}
