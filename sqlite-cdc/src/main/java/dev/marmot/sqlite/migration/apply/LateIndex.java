package dev.marmot.sqlite.migration.apply;

import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.MigratedColumn;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.TableText;
import dev.marmot.sqlite.migration.apply.SchemaRows.SchemaRow;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.SqlTokens;
import dev.marmot.sqlite.schema.SqlTokens.Token;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * An index that gets its entries when all rows of its new table are there, in its own order. In the
 * order of the table nearly each row would write another page of the index, and so forty times as
 * much to the write-ahead log (docs/internals/schema.md#large-tables). Immutable.
 *
 * <p>SQLite cannot fill an index in parts, so it is created empty, with {@code WHERE 0}. After the
 * copy that becomes {@code WHERE 1}, and each row is updated to itself in the order of the index,
 * which creates its entry. Then the index gets its real text.
 *
 * @param sql as it is to be
 * @param begin of its text, until the condition
 * @param columns what it is about, as it stands in its text
 * @param where which rows it has, as it stands in its text; empty for all
 * @param column that is written to itself, so that SQLite makes the row's entry
 * @param rowid a name of the table's rowid
 */
record LateIndex(
    String name,
    String table,
    String sql,
    String begin,
    String columns,
    String where,
    String column,
    String rowid) {
  private static final String ORDER = "temp." + Sql.OWN_PREFIX + "order";

  /** Empty where no row can be written to itself without a new key. */
  static Optional<LateIndex> of(MigratedTable table, String name, String sql) {
    List<Token> tokens = SqlTokens.of(sql);
    int open = SqlTokens.firstBracket(tokens);
    int close = SqlTokens.afterBrackets(tokens, open);
    List<Token> indexed = tokens.subList(open + 1, close - 1);
    String begin = SqlTokens.text(sql, tokens.subList(0, close));
    String columns = SqlTokens.text(sql, indexed);
    String where = SqlTokens.text(sql, tokens.subList(close, tokens.size()));
    Optional<String> rowid = RowCopy.rowidName(TableText.parse(table.sql()));
    return table.columns().stream()
        .filter(column -> !table.key().contains(column.id()))
        .map(MigratedColumn::name)
        .filter(column -> indexed.stream().anyMatch(token -> names(token, column)))
        .findFirst()
        .flatMap(
            column ->
                rowid.map(
                    id ->
                        new LateIndex(name, table.name(), sql, begin, columns, where, column, id)));
  }

  private static boolean names(Token token, String column) {
    return token.name() && Sql.fold(token.value()).equals(Sql.fold(column));
  }

  /** The text of the same index without entries. */
  String empty() {
    return begin + " WHERE 0";
  }

  /**
   * Its text until it has all entries. PRAGMA quick_check, with which Marmot looks at files and
   * copies of them, counts the entries where there is no condition.
   */
  String growing() {
    return where.isEmpty() ? begin + " WHERE 1" : sql;
  }

  /** Writes a text for each of these indexes; in a transaction. */
  static void write(SchemaRows schema, List<LateIndex> indexes, Function<LateIndex, String> text)
      throws SQLException {
    List<SchemaRow> rows = schema.read();
    schema.write(
        indexes.stream()
            .flatMap(
                index ->
                    rows.stream()
                        .filter(row -> row.name().equals(index.name()))
                        .map(row -> row.with(text.apply(index))))
            .toList());
  }

  /**
   * Makes all entries.
   *
   * @param what in the infinitive
   */
  void fill(Connection connection, StepSize steps, SchemaWriter writer, String what)
      throws SQLException {
    String place = "main." + Sql.quote(table);
    Statements.execute(
        connection,
        "CREATE TABLE %s AS SELECT %s AS r FROM %s NOT INDEXED ORDER BY %s"
            .formatted(ORDER, rowid, place, columns));
    // Otherwise SQLite calls it damage that a row has no entry yet.
    Statements.execute(connection, "PRAGMA writable_schema=ON");
    try (Query entries =
        new Query(
            connection,
            "UPDATE %1$s SET %2$s=%2$s WHERE %3$s IN (SELECT r FROM %4$s WHERE rowid>?1 AND rowid<=?2)"
                .formatted(place, Sql.quote(column), rowid, ORDER))) {
      long all = Statements.number(connection, "SELECT ifnull(max(rowid),0) FROM " + ORDER);
      long done = 0;
      while (done < all) {
        long before = done;
        writer.progress(what, done, all);
        done =
            steps.run(
                connection,
                what,
                count -> {
                  entries.bind(1, before).bind(2, before + count).update();
                  return before + count;
                });
      }
    } finally {
      Statements.execute(connection, "PRAGMA writable_schema=OFF");
      Statements.execute(connection, "DROP TABLE " + ORDER);
    }
  }

  /**
   * Whether {@link #complete} can tell: SQLite counts no entries where it finds that the condition
   * says nothing, as NOT NULL for a column that is so anyway. For an index with its own text.
   */
  boolean countable(Connection connection) {
    try {
      return complete(connection);
    } catch (SQLException e) {
      return false;
    }
  }

  /** Whether it has all entries. Some are missing if somebody gave the rows other rowids. */
  boolean complete(Connection connection) throws SQLException {
    return rows(connection, "INDEXED BY " + Sql.quote(name)) == rows(connection, "NOT INDEXED");
  }

  private long rows(Connection connection, String way) throws SQLException {
    return Statements.number(
        connection, "SELECT count(*) FROM main.%s %s %s".formatted(Sql.quote(table), way, where));
  }
}
