package dev.marmot.sqlite.file.document;

import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;

/**
 * Compares the documents of one table with their rows in the {@link HashTable}. A document is
 * <i>changed</i> if the application has written or deleted it and the change log does not say so
 * yet. Confined to the thread of its connection, which is in a transaction.
 */
public final class DocumentHashes implements AutoCloseable {
  private static final int BATCH = 1024;

  private final TableSchema table;
  private final DocumentScan scan;
  private final Query stored;
  private final Query inherited;
  private final Query store;
  private final Query remove;
  private final Query neighbours;
  private final long[] rowids = new long[BATCH];
  private final long[] hashes = new long[BATCH];

  // Of the batch in those arrays.
  private int count;
  private int next;

  public DocumentHashes(Connection connection, TableSchema table) throws SQLException {
    this.table = table;
    this.scan = new DocumentScan(connection, table);
    String rows = " WHERE tbl=" + table.id() + " AND id BETWEEN ?1 AND ?2";
    String name = "main." + HashTable.NAME;
    this.stored = new Query(connection, "SELECT id,hash FROM " + name + rows + " ORDER BY id");
    this.inherited =
        new Query(connection, "SELECT id FROM " + HashTable.INHERITED + rows + " AND inherited");
    this.store =
        new Query(connection, "REPLACE INTO %s VALUES(%d,?1,?2,?3)".formatted(name, table.id()));
    this.remove = new Query(connection, "DELETE FROM " + name + rows);
    this.neighbours =
        new Query(
            connection,
            ("SELECT ifnull((SELECT max(rowid)+1 FROM main.%1$s WHERE rowid<?1),?3),"
                    + "ifnull((SELECT min(rowid)-1 FROM main.%1$s WHERE rowid>?2),?4)")
                .formatted(Sql.quote(table.shadow().orElseThrow())));
    var unused = neighbours.bind(3, Long.MIN_VALUE).bind(4, Long.MAX_VALUE);
  }

  /** Empty for an ordinary table. */
  public static Optional<DocumentHashes> of(Connection connection, TableSchema table)
      throws SQLException {
    return table.shadow().isPresent()
        ? Optional.of(new DocumentHashes(connection, table))
        : Optional.empty();
  }

  public TableSchema table() {
    return table;
  }

  public boolean isChanged(long rowid) throws SQLException {
    boolean[] changed = {false};
    compare(rowid, rowid, found -> changed[0] = true);
    return changed[0];
  }

  /**
   * The rowids of the changed documents among these, and in the gaps next to them. A delete writes
   * the page of a neighbour, unless it leaves the table empty.
   */
  public long[] changed(RowidRanges written) throws SQLException {
    LongStream.Builder changed = LongStream.builder();
    RowidRanges widened = new RowidRanges();
    boolean[] empty = {true};
    scan.forEach(Long.MIN_VALUE, Long.MAX_VALUE, (rowid, hash) -> empty[0] = false);
    (empty[0] ? RowidRanges.all() : written)
        .forEach(
            (first, last) ->
                neighbours
                    .bind(1, first)
                    .bind(2, last)
                    .forEach(row -> widened.add(row.number(0), row.number(1))));
    widened.forEach((first, last) -> compare(first, last, changed));
    return changed.build().toArray();
  }

  private void compare(long first, long last, LongConsumer changed) throws SQLException {
    long from = first;
    while (true) {
      count = 0;
      next = 0;
      scan.forEach(from, last, this::remember);
      long to = count == BATCH ? rowids[BATCH - 1] : last;
      stored.bind(1, from).bind(2, to).forEach(row -> meet(row.number(0), row.number(1), changed));
      while (next < count) {
        changed.accept(rowids[next++]);
      }
      if (to == last) {
        return;
      }
      from = to + 1;
    }
  }

  private boolean remember(long rowid, long hash) {
    rowids[count] = rowid;
    hashes[count++] = hash;
    return count < BATCH;
  }

  private void meet(long rowid, long hash, LongConsumer changed) {
    while (next < count && rowids[next] < rowid) {
      changed.accept(rowids[next++]);
    }
    boolean exists = next < count && rowids[next] == rowid;
    if (!exists || hashes[next] != hash) {
      changed.accept(rowid);
    }
    next += exists ? 1 : 0;
  }

  /** Stores the hash of the document as it is now: it is logged, or Marmot has written it. */
  public void note(long rowid, boolean asInherited) throws SQLException {
    count = 0;
    scan.forEach(rowid, rowid, this::remember);
    if (count == 0) {
      remove.bind(1, rowid).bind(2, rowid).update();
    } else {
      store.bind(1, rowid).bind(2, hashes[0]).bind(3, asInherited ? 1 : 0).update();
    }
  }

  /** Takes the changed documents for inherited ones, which are not sent. */
  public void inheritChanged() throws SQLException {
    for (long rowid : changed(RowidRanges.all())) {
      note(rowid, true);
    }
  }

  public boolean isInherited(long rowid) throws SQLException {
    return inherited(rowid, rowid).length > 0;
  }

  /** In ascending order. */
  public long[] inherited() throws SQLException {
    return inherited(Long.MIN_VALUE, Long.MAX_VALUE);
  }

  private long[] inherited(long first, long last) throws SQLException {
    LongStream.Builder found = LongStream.builder();
    inherited.bind(1, first).bind(2, last).forEach(row -> found.add(row.number(0)));
    return found.build().sorted().toArray();
  }

  @Override
  public void close() throws SQLException {
    scan.close();
    for (Query query : List.of(stored, inherited, store, remove, neighbours)) {
      query.close();
    }
  }
}
