package dev.marmot.sqlite.upgrade;

import dev.marmot.sqlite.WriterEntry;
import dev.marmot.sqlite.file.bookkeeping.Bookkeeping;
import dev.marmot.sqlite.file.db.OwnTable;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.schema.CanonicalKey;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The writer window of a format 1 file. It holds only key hashes, so their present values are found
 * by hashing the keys in the file both ways. The hash of a deleted row stays as it is: no row is
 * there to lose a conflict, and the entry still counts towards the size of the window, which must
 * be equal on all nodes. Confined to one thread.
 */
final class FormatOneWriters {
  private static final int ENTRIES_PER_ROW = 256;

  private final List<WriterEntry> entries = new ArrayList<>();
  private final Map<Long, Long> presentHashes = new HashMap<>();

  private FormatOneWriters() {}

  /** Reads every key of the file, so call it in a read transaction, not under the write lock. */
  static FormatOneWriters read(Connection connection, DatabaseSchema schema) throws SQLException {
    FormatOneWriters writers = new FormatOneWriters();
    try (Query query =
        new Query(
            connection,
            "SELECT position,slot,origin,file,keys FROM main.__marmot_writers"
                + " ORDER BY position,slot")) {
      query.forEach(writers::add);
    }
    for (TableSchema table : schema.tables().values()) {
      writers.scan(connection, table, new CanonicalKey(table, schema.encoding()));
    }
    return writers;
  }

  private void add(Query.Row row) throws SQLException {
    byte[] bytes = row.bytes(4);
    long[] hashes = new long[bytes.length / Long.BYTES];
    ByteBuffer.wrap(bytes).asLongBuffer().get(hashes);
    entries.add(
        new WriterEntry(
            row.number(0), (int) row.number(1), (int) row.number(2), row.number(3), hashes));
    Arrays.stream(hashes).forEach(hash -> presentHashes.put(hash, hash));
  }

  private void scan(Connection connection, TableSchema table, CanonicalKey keys)
      throws SQLException {
    int arity = RowReader.keyArity(table);
    String name = Sql.quote(table.name());
    String select =
        RowReader.keyNames(table).stream()
            .map(column -> name + "." + Sql.quote(column))
            .collect(Collectors.joining(",", "SELECT ", " FROM main." + name));
    if (table.id() > 0 && OwnTable.CHANGE_LOG.exists(connection)) {
      // Rows whose deletion is not replicated yet.
      select +=
          IntStream.range(0, arity)
              .mapToObj(i -> "k" + i)
              .collect(
                  Collectors.joining(
                      ",",
                      " UNION ALL SELECT ",
                      " FROM main.__marmot_change_log WHERE abs(tbl)=" + table.id()));
    }
    try (Query query = new Query(connection, select)) {
      query.forEach(
          row -> {
            byte[] key = keys.encode(row.values(0, arity));
            found(FormatOneKeys.oldHash(table.name(), key), keys.keyHash(key));
          });
    }
  }

  /** Records the present hash of a key, if the window has the key. */
  void found(long oldHash, long presentHash) {
    presentHashes.replace(oldHash, presentHash);
  }

  /** Writes the window into the table of the present format. */
  void write(Bookkeeping books) throws SQLException {
    List<WriterEntry> row = new ArrayList<>();
    for (WriterEntry entry : entries) {
      if (row.size() >= ENTRIES_PER_ROW && row.get(row.size() - 1).position() < entry.position()) {
        books.add(row);
        row.clear();
      }
      long[] hashes =
          Arrays.stream(entry.keyHashes())
              .map(hash -> presentHashes.getOrDefault(hash, hash))
              .toArray();
      row.add(
          new WriterEntry(entry.position(), entry.slot(), entry.origin(), entry.file(), hashes));
    }
    books.add(row);
  }
}
