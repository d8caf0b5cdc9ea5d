package dev.marmot.sqlite.file.document;

import com.dynatrace.hash4j.hashing.HashStream64;
import com.dynatrace.hash4j.hashing.Hashing;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import dev.marmot.sqlite.schema.TableSchema.KeyKind;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Hashes the documents of one table as they are. Confined to the thread of its connection. */
final class DocumentScan implements AutoCloseable {
  /** Larger values are read in slices, so that a document of any size needs little memory. */
  private static final int SLICE_BYTES = 4 << 20;

  private final Connection connection;
  private final String from;
  private final List<String> values = new ArrayList<>();
  private final Query range;
  private final HashStream64 hash = Hashing.xxh3_64().hashStream();

  /** Looks at one document; says whether it wants more. */
  interface Visitor {
    boolean visit(long rowid, long hash) throws SQLException;
  }

  /** The shadow table of a full-text table has the values. That of an R-Tree has only the keys. */
  DocumentScan(Connection connection, TableSchema table) throws SQLException {
    this.connection = connection;
    String shadow = "main." + Sql.quote(table.shadow().orElseThrow()) + " AS s";
    if (table.keyKind() == KeyKind.ROWID) {
      this.from = shadow;
      try (Query columns =
          new Query(connection, "SELECT name FROM pragma_table_info(?1,'main') WHERE NOT pk")) {
        columns
            .bind(1, table.shadow().orElseThrow())
            .forEach(row -> values.add("s." + Sql.quote(row.text(0))));
      }
    } else {
      this.from =
          "%s CROSS JOIN main.%s AS v ON v.%s=s.rowid"
              .formatted(shadow, Sql.quote(table.name()), Sql.quote(table.key().get(0).name()));
      table.columns().forEach(column -> values.add("v." + Sql.quote(column)));
    }
    List<String> large =
        values.stream().map(value -> "octet_length(" + value + ")>" + SLICE_BYTES).toList();
    String bounded =
        IntStream.range(0, values.size())
            .mapToObj(i -> "iif(%s,NULL,%s)".formatted(large.get(i), values.get(i)))
            .collect(Collectors.joining(","));
    this.range =
        new Query(
            connection,
            "SELECT s.rowid,%s,%s FROM %s WHERE s.rowid BETWEEN ?1 AND ?2 ORDER BY s.rowid"
                .formatted(Sql.balanced(large, "OR"), bounded, from));
  }

  /** In the order of their rowids; both ends are included. */
  void forEach(long first, long last, Visitor visitor) throws SQLException {
    range
        .bind(1, first)
        .bind(2, last)
        .whileTrue(
            row -> {
              long rowid = row.number(0);
              hash.reset();
              for (SqliteValue value : row.values(2, values.size())) {
                ValueHash.add(value, hash);
              }
              if (row.number(1) != 0) {
                addSlices(rowid);
              }
              return visitor.visit(rowid, hash.getAsLong());
            });
  }

  private void addSlices(long rowid) throws SQLException {
    for (String value : values) {
      String sql =
          ("WITH RECURSIVE __marmot_s(i) AS (SELECT 1 UNION ALL SELECT i+%2$d FROM __marmot_s"
                  + " WHERE i<(SELECT octet_length(%1$s) FROM %3$s WHERE s.rowid=?1))"
                  + " SELECT typeof(%1$s)='text',substr(CAST(%1$s AS BLOB),__marmot_s.i,%2$d)"
                  + " FROM %3$s CROSS JOIN __marmot_s WHERE s.rowid=?1")
              .formatted(value, SLICE_BYTES, from);
      try (Query slices = new Query(connection, sql)) {
        slices
            .bind(1, rowid)
            .forEach(row -> hash.putLong(row.number(0)).putByteArray(row.bytes(1)));
      }
    }
  }

  @Override
  public void close() throws SQLException {
    range.close();
  }
}
