package dev.marmot.sqlite.apply.merge;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.apply.TableWriter;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** One table in the target and in a source. Confined to the transaction of the merge. */
final class TablePair implements AutoCloseable {
  private final Connection target;
  private final Connection source;
  private final TableWriter writer;
  private final TableSchema theirs;
  private final RowReader targetRows;
  private final RowReader sourceRows;
  private final int[] order;

  /** Is told of a row, with its values in the target's order. */
  interface RowVisitor {
    void visit(StoredRow row, byte[] key) throws SQLException;
  }

  /** For tables that {@link #fit}. */
  TablePair(Connection target, TableWriter writer, Connection source, TableSchema theirs) {
    this.target = target;
    this.source = source;
    this.writer = writer;
    this.theirs = theirs;
    this.targetRows = new RowReader(target, writer.schema(), writer.largeValues());
    this.sourceRows = new RowReader(source, theirs, writer.largeValues());
    this.order =
        folded(writer.schema().columns()).stream()
            .mapToInt(folded(theirs.columns())::indexOf)
            .toArray();
  }

  /** Whether both have the same key and the same columns, the latter in any order. */
  static boolean fit(TableSchema one, TableSchema other) {
    return folded(RowReader.keyNames(one)).equals(folded(RowReader.keyNames(other)))
        && Set.copyOf(folded(one.columns())).equals(Set.copyOf(folded(other.columns())));
  }

  private static List<String> folded(List<String> names) {
    return names.stream().map(Sql::fold).toList();
  }

  TableWriter writer() {
    return writer;
  }

  /** As the target declares it. */
  TableSchema schema() {
    return writer.schema();
  }

  TableSchema sourceSchema() {
    return theirs;
  }

  long id() {
    return writer.schema().id();
  }

  boolean isKeyless() {
    return schema().keyKind() == TableSchema.KeyKind.ROWID && schema().shadow().isEmpty();
  }

  byte[] canonical(List<SqliteValue> key) {
    return writer.keys().encode(key);
  }

  RowImage image(StoredRow row) {
    return writer.image(row, writer.keys().keyHash(canonical(row.key())));
  }

  @Nullable StoredRow inTarget(List<SqliteValue> key) throws SQLException {
    return targetRows.find(key);
  }

  boolean isInSource(List<SqliteValue> key) throws SQLException {
    return sourceRows.find(key) != null;
  }

  void forEachInTarget(RowVisitor visitor) throws SQLException {
    forEach(target, targetRows, visitor);
  }

  void forEachInSource(RowVisitor visitor) throws SQLException {
    forEach(
        source,
        sourceRows,
        (row, key) ->
            visitor.visit(
                new StoredRow(
                    row.key(), IntStream.of(order).mapToObj(row.values()::get).toList(), 0),
                key));
  }

  /** A row whose key holds a NULL never replicates. */
  private void forEach(Connection file, RowReader reader, RowVisitor visitor) throws SQLException {
    try (Query all = new Query(file, reader.selectAll())) {
      all.forEach(
          cursor -> {
            StoredRow row = reader.read(cursor);
            if (!row.key().contains(SqliteValue.Null.NULL)) {
              visitor.visit(row, canonical(row.key()));
            }
          });
    }
  }

  @Override
  public void close() throws SQLException {
    try (targetRows) {
      sourceRows.close();
    }
  }
}
