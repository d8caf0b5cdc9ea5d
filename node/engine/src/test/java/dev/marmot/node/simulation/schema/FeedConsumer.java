package dev.marmot.node.simulation.schema;

import dev.marmot.proto.v1.FeedPiece;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.codec.SchemaCodec;
import dev.marmot.sqlite.file.db.CastQuery;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedColumn;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.SchemaObject;
import dev.marmot.sqlite.mirror.storage.RowChange;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Keeps a plain file equal from the feed alone, as the guide to the feed describes it. */
record FeedConsumer(SqlFile file) {
  void apply(FeedPiece piece) throws SQLException {
    if (piece.getSchemaCount() > 0) {
      migrate(
          SchemaCodec.decode(piece.getSchemaBefore().toByteArray()),
          SchemaCodec.decode(piece.getSchemaAfter().toByteArray()));
    }
    for (RowChange change : RowChange.of(piece)) {
      write(change.after());
    }
  }

  private void migrate(FileSchema before, FileSchema after) throws SQLException {
    for (MigratedTable old : before.tables().values()) {
      // With its sign a column has no affinity, so the copy converts nothing.
      String columns =
          old.columns().stream()
              .map(column -> "+%1$s AS %1$s".formatted(column.name()))
              .collect(Collectors.joining(","));
      file.run(
          "CREATE TEMP TABLE \"old%d\" AS SELECT %s %s FROM main.%s"
              .formatted(old.id(), old.rowidKey() ? "rowid AS rowid," : "", columns, old.name()));
      file.run("DROP TABLE main." + old.name());
    }
    for (MigratedTable table : after.tables().values()) {
      file.run(table.sql());
      if (before.tables().containsKey(table.id())) {
        copy(Objects.requireNonNull(before.tables().get(table.id())), table);
      }
    }
    for (long id : before.tables().keySet()) {
      file.run("DROP TABLE temp.\"old" + id + "\"");
    }
    for (SchemaObject object : after.objects()) {
      if (object.kind() == SchemaObject.Kind.INDEX) {
        file.run(object.sql());
      }
    }
  }

  private void copy(MigratedTable old, MigratedTable table) throws SQLException {
    List<MigratedColumn> columns = table.columns();
    Set<Long> notNull = table.notNull();
    String rowid = table.rowidKey() ? "rowid," : "";
    List<SqliteValue> fills =
        columns.stream()
            .map(
                column ->
                    old.column(column.id()).isEmpty() || notNull.contains(column.id())
                        ? column.fill()
                        : SqliteValue.Null.NULL)
            .toList();
    run(
        fills,
        p ->
            "INSERT OR ABORT INTO main.%s(%s) SELECT %s FROM temp.\"old%d\""
                .formatted(
                    table.name(),
                    rowid
                        + columns.stream()
                            .map(MigratedColumn::name)
                            .collect(Collectors.joining(",")),
                    rowid
                        + IntStream.range(0, columns.size())
                            .mapToObj(
                                i ->
                                    "ifnull(%s,%s)"
                                        .formatted(
                                            old.column(columns.get(i).id())
                                                .map(MigratedColumn::name)
                                                .orElse("NULL"),
                                            p.at(i + 1)))
                            .collect(Collectors.joining(",")),
                    table.id()));
  }

  private void write(RowImage row) throws SQLException {
    List<String> key = row.shape().rowidKey() ? List.of("rowid") : row.shape().keyColumns();
    if (row.tombstone()) {
      run(
          row.key(),
          p ->
              "DELETE FROM %s WHERE (%s) = (%s)"
                  .formatted(row.table(), String.join(",", key), parameters(p, key.size())));
      return;
    }
    List<String> names = Stream.concat(key.stream(), row.shape().columns().stream()).toList();
    run(
        Stream.concat(row.key().stream(), row.values().stream()).toList(),
        p ->
            "REPLACE INTO %s(%s) VALUES(%s)"
                .formatted(row.table(), String.join(",", names), parameters(p, names.size())));
  }

  private static String parameters(CastQuery.Parameters parameters, int count) {
    return IntStream.rangeClosed(1, count)
        .mapToObj(parameters::at)
        .collect(Collectors.joining(","));
  }

  private void run(List<SqliteValue> values, CastQuery.Template sql) throws SQLException {
    try (CastQuery query = new CastQuery(file.connection, sql)) {
      query.bind(values).update();
    }
  }
}
