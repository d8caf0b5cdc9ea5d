package dev.marmot.sqlite.file.search;

import dev.marmot.proto.v1.ShadowRow;
import dev.marmot.proto.v1.ShadowTable;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.codec.ValueCodec;
import dev.marmot.sqlite.file.db.CastQuery;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.schema.Sql;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The ordinary tables in which SQLite stores a search index, read and written as they are. */
record ShadowTables(StoredIndex of) {
  /** Allowance for a row in a message and in memory, beside its values. */
  private static final int ROW_BYTES = 16;

  String name(String suffix) {
    return of.database() + "." + Sql.quote(of.index().name() + "_" + suffix);
  }

  /** Empty if the index has no such table. */
  List<String> columns(String suffix) throws SQLException {
    return suffix.equals("content") && of.index().declaration().external().isPresent()
        ? List.of()
        : of.columns(of.database(), of.index().name() + "_" + suffix);
  }

  private List<String> suffixes() throws SQLException {
    List<String> present = new ArrayList<>();
    for (String suffix : of.family().suffixes()) {
      if (!columns(suffix).isEmpty()) {
        present.add(suffix);
      }
    }
    return present;
  }

  /** About how many bytes {@link #read} returns. */
  long bytes() throws SQLException {
    long bytes = 0;
    for (String suffix : suffixes()) {
      List<String> sizes =
          columns(suffix).stream()
              .map(column -> "ifnull(octet_length(" + Sql.quote(column) + "),0)")
              .toList();
      String row = ROW_BYTES + "+" + Sql.balanced(sizes, "+");
      bytes += Statements.number(of.connection(), "SELECT sum(" + row + ") FROM " + name(suffix));
    }
    return bytes;
  }

  List<ShadowTable> read() throws SQLException {
    List<ShadowTable> tables = new ArrayList<>();
    for (String suffix : suffixes()) {
      ShadowTable.Builder table = ShadowTable.newBuilder().setSuffix(suffix);
      int columns = columns(suffix).size();
      try (Query query = new Query(of.connection(), "SELECT * FROM " + name(suffix))) {
        query.forEach(row -> table.addRows(encode(row.values(0, columns))));
      }
      tables.add(table.build());
    }
    return tables;
  }

  /** Empties all tables and writes these rows. */
  void replace(List<ShadowTable> tables) throws SQLException {
    Statements.flushVirtualTables(of.connection());
    for (String suffix : suffixes()) {
      Statements.execute(of.connection(), "DELETE FROM " + name(suffix));
      for (ShadowTable table : tables) {
        if (table.getSuffix().equals(suffix)) {
          insert(table);
        }
      }
    }
    // The module caches parts of these tables until the connection reads its schema again.
    Statements.execute(of.connection(), "PRAGMA writable_schema=RESET");
  }

  private void insert(ShadowTable table) throws SQLException {
    int columns = columns(table.getSuffix()).size();
    String into = "INSERT INTO " + name(table.getSuffix()) + " VALUES(";
    try (CastQuery insert =
        new CastQuery(
            of.connection(),
            p ->
                IntStream.rangeClosed(1, columns)
                    .mapToObj(p::at)
                    .collect(Collectors.joining(",", into, ")")))) {
      for (ShadowRow row : table.getRowsList()) {
        insert.bind(decode(row, columns)).update();
      }
    }
  }

  static ShadowRow encode(List<SqliteValue> values) {
    return ShadowRow.newBuilder()
        .addAllValues(values.stream().map(ValueCodec::encode).toList())
        .build();
  }

  static List<SqliteValue> decode(ShadowRow row, int columns) throws SQLException {
    if (row.getValuesCount() != columns) {
      // Code 1 is what SQLite itself gives for a wrong number of values.
      throw new SQLException("its author stores it with other columns", null, 1);
    }
    return row.getValuesList().stream().map(ValueCodec::decode).toList();
  }
}
