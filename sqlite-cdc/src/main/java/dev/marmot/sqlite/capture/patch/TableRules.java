package dev.marmot.sqlite.capture.patch;

import dev.marmot.sqlite.ColumnGroups;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.CastQuery;
import dev.marmot.sqlite.file.db.Extensions;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SqliteError;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.TableText;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.SqlTokens;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a row that Marmot computes must respect: the column groups and the CHECK constraints of its
 * table. Confined to the applier thread.
 *
 * <p>The write connection ignores CHECKs, since they may call functions of the application. So a
 * row is tried in an empty copy of its table, which has the same affinities, collations, generated
 * columns and computed indexes.
 */
public final class TableRules implements AutoCloseable {
  private final ColumnTies ties;
  private final String declaration;
  private final String encoding;
  private final TrackedTable table;
  private final List<Integer> notNull;
  private final List<String> computedIndexes;
  private final boolean computes;
  private final Set<Integer> timestamps;
  private final Connection connection;
  private @Nullable Map<Integer, SqliteValue> defaults;
  private @Nullable Connection copy;
  private @Nullable CastQuery insert;
  private boolean checkable;

  public TableRules(Connection connection, TableSchema schema, String encoding)
      throws SQLException {
    this.connection = connection;
    ties = ColumnTies.read(connection, schema);
    declaration = ColumnTies.text(connection, schema);
    this.encoding = encoding;
    table = new TrackedTable(ties, encoding);
    List<TableText.Definition> columns = TableText.parse(declaration).columns();
    computedIndexes = computedIndexes(connection, schema);
    computes =
        columns.size() > schema.columns().size() + schema.shape().keyColumns().size()
            || !computedIndexes.isEmpty();
    timestamps =
        columns.stream()
            .filter(Timestamps::tellsWhenWritten)
            .map(column -> ties.columns().indexOf(Sql.fold(column.name())))
            .collect(Collectors.toSet());
    notNull =
        columns.stream()
            .filter(TableText.Definition::notNull)
            .map(column -> ties.columns().indexOf(Sql.fold(column.name())))
            .filter(place -> place >= 0)
            .toList();
    checkable =
        computes
            || !ties.checked().isEmpty()
            || SqlTokens.of(declaration).stream().anyMatch(token -> token.is("STRICT"));
  }

  /** The statements of the indexes that have an expression or a condition. */
  private static List<String> computedIndexes(Connection connection, TableSchema schema)
      throws SQLException {
    List<String> found = new ArrayList<>();
    try (Query query =
        new Query(
            connection,
            "SELECT s.sql FROM pragma_index_list(?1,'main') i JOIN main.sqlite_schema s USING(name)"
                + " WHERE s.type='index' AND (i.partial"
                + " OR EXISTS(SELECT 1 FROM pragma_index_xinfo(i.name,'main') WHERE cid=-2))")) {
      query.bind(1, schema.name()).forEach(row -> found.add(row.text(0)));
    }
    return found;
  }

  public ColumnGroups groups(MergePolicy policy, StoreOptions options) {
    return table.groups(policy, options);
  }

  /** A generated column, or the expression of an index, can refuse a mix of two valid rows. */
  public boolean hasExpressions() {
    return computes;
  }

  /** The declared defaults that are the same for every row, by column. */
  public Map<Integer, SqliteValue> defaults() throws SQLException {
    if (defaults == null) {
      try (Connection scratch = Extensions.connect(":memory:")) {
        Statements.execute(scratch, "PRAGMA encoding='" + encoding + "'");
        defaults = ConstantDefaults.read(connection, ties.table(), scratch);
      }
    }
    return defaults;
  }

  /**
   * Whether two rows are equal but for their keys and the times at which they were written. A
   * column holds such a time by its declaration, or by both of its values.
   *
   * @param millis when one of the rows was captured
   */
  public boolean differOnlyInTime(RowImage one, RowImage other, long millis) {
    return Stream.of(one, other)
            .allMatch(
                row -> row.shape().columns().equals(ties.table().columns()) && !row.tombstone())
        && RowPatches.differing(one, other).stream()
            .allMatch(
                column ->
                    timestamps.contains(column)
                        || (!ties.references().contains(ties.columns().get(column))
                            && Stream.of(one, other)
                                .allMatch(
                                    row ->
                                        Timestamps.isShortlyBefore(
                                            row.values().get(column), millis))));
  }

  /**
   * NOT NULL and the types of a STRICT table count as CHECKs. False if these need a function or
   * collation that only the application has.
   */
  public boolean violatesCheck(RowImage row) throws SQLException {
    if (!row.shape().columns().equals(ties.table().columns())
        || row.values().size() != ties.columns().size()) {
      return false;
    }
    if (notNull.stream().anyMatch(place -> row.values().get(place) == SqliteValue.Null.NULL)) {
      return true;
    }
    if (!checkable) {
      return false;
    }
    List<SqliteValue> values = Stream.concat(row.key().stream(), row.values().stream()).toList();
    try {
      var unused = insert().bind(values).update();
      Statements.execute(copy(), "DELETE FROM " + Sql.quote(ties.table().name()));
      return false;
    } catch (SQLException e) {
      if (SqliteError.lacksExtension(e) || SqliteError.reason(e).contains("no such collation")) {
        checkable = false;
      } else if (!SqliteError.refusesRow(e)) {
        throw e;
      }
      return checkable;
    }
  }

  private Connection copy() throws SQLException {
    if (copy == null) {
      copy = Extensions.connect(":memory:");
    }
    return copy;
  }

  private CastQuery insert() throws SQLException {
    if (insert == null) {
      Statements.execute(copy(), "PRAGMA foreign_keys=OFF");
      Statements.execute(copy(), "PRAGMA encoding='" + encoding + "'");
      Statements.execute(copy(), declaration);
      for (String index : computedIndexes) {
        Statements.execute(copy(), index);
      }
      List<String> names =
          Stream.concat(RowReader.keyNames(ties.table()).stream(), ties.table().columns().stream())
              .toList();
      insert =
          new CastQuery(
              copy(),
              parameters ->
                  "INSERT OR ABORT INTO %s(%s) VALUES(%s)"
                      .formatted(
                          Sql.quote(ties.table().name()),
                          names.stream().map(Sql::quote).collect(Collectors.joining(",")),
                          IntStream.rangeClosed(1, names.size())
                              .mapToObj(parameters::at)
                              .collect(Collectors.joining(","))));
    }
    return insert;
  }

  @Override
  public void close() throws SQLException {
    if (copy != null) {
      copy.close();
    }
  }
}
