package dev.marmot.sqlite.file.table;

import dev.marmot.sqlite.LargeValue;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.file.db.CastQuery;
import dev.marmot.sqlite.file.db.CastQuery.Parameters;
import dev.marmot.sqlite.file.db.LargeValues;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Slices;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import dev.marmot.sqlite.schema.TableSchema.KeyColumn;
import dev.marmot.sqlite.schema.TableSchema.KeyKind;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads rows of one table by key. Confined to the thread of its connection. */
public final class RowReader implements AutoCloseable {
  /**
   * Most bytes of a key. Keys are kept in lists, maps and the change log, so a larger one is read
   * as NULL: it identifies no row, and its row does not travel.
   */
  public static final int MOST_KEY_BYTES = 1 << 20;

  /** The values that a row has with it take about so much at most. */
  private static final int MAX_INLINE_ROW_BYTES = 4 << 20;

  private final TableSchema schema;
  private final long inlineBytes;
  private final Optional<LargeValues> large;
  private final ColumnSlices slices;
  private final int keys;
  private final CastQuery find;
  private final CastQuery logged;
  private final CastQuery range;

  public RowReader(Connection connection, TableSchema schema, LargeValues large) {
    this(
        connection,
        schema,
        Math.clamp(
            MAX_INLINE_ROW_BYTES / Math.max(1, schema.columns().size()),
            LargeValue.MIN_INLINE_BYTES,
            LargeValue.MAX_INLINE_BYTES),
        Optional.of(large));
  }

  private RowReader(
      Connection connection, TableSchema schema, long inlineBytes, Optional<LargeValues> large) {
    this.schema = schema;
    this.inlineBytes = inlineBytes;
    this.large = large;
    this.slices = new ColumnSlices(connection, schema);
    this.keys = keyArity(schema);
    this.find = new CastQuery(connection, p -> selectAll() + " WHERE " + keyCondition(schema, p));
    this.logged = new CastQuery(connection, p -> selectLogged(schema, inlineBytes));
    this.range =
        new CastQuery(
            connection,
            p ->
                selectAll()
                    + " WHERE %1$s BETWEEN ?1 AND ?2 ORDER BY %1$s"
                        .formatted(column(schema, keyNames(schema).get(0))));
  }

  /** A reader that gives only the key of a row with more bytes. */
  public static RowReader upTo(Connection connection, TableSchema schema, long mostBytes) {
    return new RowReader(connection, schema, mostBytes, Optional.empty());
  }

  /** How many values identify a row. */
  public static int keyArity(TableSchema schema) {
    return schema.keyKind() == KeyKind.ROWID ? 1 : schema.key().size();
  }

  /** The rows of a table as {@link #read} wants them. */
  public String selectAll() {
    return "SELECT " + columns(schema, inlineBytes) + " FROM main." + Sql.quote(schema.name());
  }

  /**
   * The same of the rows that a stretch of the change log names, and last the number of the log's
   * row.
   */
  private static String selectLogged(TableSchema schema, long mostBytes) {
    return ("SELECT %s,__marmot_change_log.seq FROM main.__marmot_change_log CROSS JOIN main.%s ON %s"
            + " WHERE __marmot_change_log.seq BETWEEN ?1 AND ?2 ORDER BY __marmot_change_log.seq")
        .formatted(columns(schema, mostBytes), Sql.quote(schema.name()), isLogged(schema));
  }

  /**
   * The condition that a row of the table has the key in a row of the change log. With its sign a
   * key of the log has no affinity, as a parameter has none (sqlite.org/datatype3.html, section
   * 3.2).
   */
  public static String isLogged(TableSchema schema) {
    List<String> terms = new ArrayList<>();
    for (String key : keyNames(schema)) {
      int i = terms.size();
      String collation =
          schema.keyKind() == KeyKind.ROWID
              ? ""
              : " COLLATE " + Sql.quote(schema.key().get(i).collation());
      terms.add(column(schema, key) + collation + "=+__marmot_change_log.k" + i);
    }
    return String.join(" AND ", terms);
  }

  /**
   * The key, the other columns, the row's size, and the rowid where it is not the key. SQLite tells
   * the size of a value without reading it, and so does not even load a large one.
   */
  private static String columns(TableSchema schema, long mostBytes) {
    List<String> columns = new ArrayList<>();
    boolean rowidKey = schema.keyKind() == KeyKind.ROWID || schema.keyKind() == KeyKind.ROWID_ALIAS;
    for (String key : keyNames(schema)) {
      columns.add(rowidKey ? column(schema, key) : bounded(schema, key, MOST_KEY_BYTES));
    }
    schema.columns().forEach(name -> columns.add(bounded(schema, name, mostBytes)));
    List<String> sizes =
        Stream.concat(
                rowidKey ? Stream.empty() : keyNames(schema).stream(), schema.columns().stream())
            .map(name -> "ifnull(octet_length(" + column(schema, name) + "),0)")
            .toList();
    columns.add(sizes.isEmpty() ? "0" : Sql.balanced(sizes, "+"));
    if (schema.keyKind() == KeyKind.DECLARED) {
      columns.add(column(schema, schema.rowidName().orElseThrow()));
    }
    return String.join(",", columns);
  }

  /** No alias stands for the table: the condition of a partial index may name it. */
  private static String column(TableSchema schema, String name) {
    return Sql.quote(schema.name()) + "." + Sql.quote(name);
  }

  private static String bounded(TableSchema schema, String name, long mostBytes) {
    return "CASE WHEN octet_length(%1$s)>%2$d THEN NULL ELSE %1$s END"
        .formatted(column(schema, name), mostBytes);
  }

  /** The condition that a row's key identifies it; NULL if a column of the key is. */
  public static String hasKey(TableSchema schema, String alias) {
    return keyNames(schema).stream()
        .map(it -> "octet_length(%s.%s)<=%d".formatted(alias, Sql.quote(it), MOST_KEY_BYTES))
        .collect(Collectors.joining(" AND "));
  }

  /** Names of what identifies a row, the rowid's own name for a rowid key. */
  public static List<String> keyNames(TableSchema schema) {
    return schema.keyKind() == KeyKind.ROWID
        ? List.of(schema.rowidName().orElseThrow())
        : schema.key().stream().map(KeyColumn::name).toList();
  }

  /**
   * The condition for one row by its key, parameters from 1. The table's column stands on the left
   * with the collation of the key's index, so that the index decides what is equal (see {@code
   * CanonicalKey}).
   */
  public static String keyCondition(TableSchema schema, Parameters parameters) {
    if (schema.keyKind() == KeyKind.ROWID) {
      return Sql.quote(schema.rowidName().orElseThrow()) + " = ?1";
    }
    List<String> terms = new ArrayList<>();
    for (KeyColumn column : schema.key()) {
      terms.add(
          Sql.quote(column.name())
              + " COLLATE "
              + Sql.quote(column.collation())
              + " = "
              + parameters.at(terms.size() + 1));
    }
    return String.join(" AND ", terms);
  }

  /** The row with this key, or null. */
  @Nullable
  public StoredRow find(List<SqliteValue> key) throws SQLException {
    StoredRow[] found = new StoredRow[1];
    find.bind(key)
        .whileTrue(
            row -> {
              found[0] = read(row);
              return false;
            });
    return found[0];
  }

  /** Looks at a row that the change log names. */
  public interface Logged {
    /**
     * Says whether it wants more.
     *
     * @param bytes of the row's values
     */
    boolean visit(long seq, StoredRow row, long bytes);
  }

  /** The rows that these rows of the change log name, which are all of this table, in order. */
  public void findLogged(long first, long last, Logged visitor) throws SQLException {
    int size = keys + schema.columns().size();
    int seq = size + (schema.keyKind() == KeyKind.DECLARED ? 2 : 1);
    logged
        .bind(List.of(new SqliteValue.Int(first), new SqliteValue.Int(last)))
        .whileTrue(
            row -> {
              long bytes = row.number(size);
              return visitor.visit(row.number(seq), read(row, bytes), bytes);
            });
  }

  /**
   * The rows in a range of rowids, in order, if the rowid is the key. The visitor gets it as the
   * number.
   */
  public void findRange(long first, long last, Logged visitor) throws SQLException {
    int size = keys + schema.columns().size();
    range
        .bind(List.of(new SqliteValue.Int(first), new SqliteValue.Int(last)))
        .whileTrue(
            row -> {
              long bytes = row.number(size);
              StoredRow found = read(row, bytes);
              return visitor.visit(((SqliteValue.Int) found.key().get(0)).value(), found, bytes);
            });
  }

  /** The row under the cursor of a query that begins with {@link #selectAll}. */
  public StoredRow read(Query.Row row) throws SQLException {
    return read(row, row.number(keys + schema.columns().size()));
  }

  private StoredRow read(Query.Row row, long bytes) throws SQLException {
    int columns = schema.columns().size();
    long rowid = schema.keyKind() == KeyKind.DECLARED ? row.number(keys + columns + 1) : 0;
    List<SqliteValue> key = row.values(0, keys);
    if (bytes <= inlineBytes) {
      return new StoredRow(key, row.values(keys, columns), rowid);
    }
    StoredRow identity = new StoredRow(key, List.of(), rowid);
    if (large.isEmpty()) {
      return identity;
    }
    List<SqliteValue> values = new ArrayList<>(row.values(keys, columns));
    for (int i = 0; i < columns; i++) {
      Optional<Slices> value =
          values.get(i) == SqliteValue.Null.NULL
              ? slices.of(identity, schema.columns().get(i))
              : Optional.empty();
      if (value.isPresent()) {
        values.set(i, large.get().forRow(bytes).read(value.get()));
      }
    }
    return new StoredRow(key, List.copyOf(values), rowid);
  }

  @Override
  public void close() throws SQLException {
    find.close();
    logged.close();
    range.close();
    slices.close();
  }

  /** A row as it stands in the table; the rowid only where it is not the key. Immutable. */
  public record StoredRow(List<SqliteValue> key, List<SqliteValue> values, long rowid) {
    /** For a row with all its values. */
    public RowImage image(TableShape shape, long keyHash) {
      return new RowImage(shape, key, values, false, false, keyHash);
    }
  }
}
