package dev.marmot.sqlite.file.content;

import com.dynatrace.hash4j.hashing.HashValue128;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.file.bookkeeping.Bookkeeping;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.LargeValues;
import dev.marmot.sqlite.file.db.SqlConsumer;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.document.DocumentHashes;
import dev.marmot.sqlite.file.document.HashTable;
import dev.marmot.sqlite.file.document.RowidRanges;
import dev.marmot.sqlite.file.kept.HeldRows;
import dev.marmot.sqlite.file.kept.ParkedRows;
import dev.marmot.sqlite.file.search.IndexDigest;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import dev.marmot.sqlite.schema.CanonicalKey;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.SchemaReader;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TablePatterns;
import dev.marmot.sqlite.schema.TableSchema;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongPredicate;
import java.util.stream.LongStream;

/**
 * The file as it was at one moment, while everybody goes on writing: to hash and read what the
 * order log made of it. Confined to one thread at a time, which may be any; whoever holds it too
 * long lets the WAL grow.
 *
 * <p>What is pending here hides what the order log put under its key, so these keys are left out of
 * a comparison on every node: ask all nodes for {@link #undecided}, then hash without all of them.
 */
public final class Reading implements AutoCloseable {
  private static final Duration LOCK_WAIT = Duration.ofMillis(250);

  private final AtomicLong hashedRows = new AtomicLong();
  private volatile long allRows;
  private volatile boolean abandoned;

  private final Connection connection;
  private final ReplicaState state;
  private final DatabaseSchema schema;
  private final TablePatterns excluded;
  private final List<TableSchema> tables;
  private final Set<String> undecidedTables = new HashSet<>();

  private Reading(
      Connection connection,
      ReplicaState state,
      DatabaseSchema schema,
      TablePatterns excluded,
      boolean documents) {
    this.excluded = excluded;
    this.tables = documents ? schema.all() : List.copyOf(schema.tables().values());
    this.connection = connection;
    this.state = state;
    this.schema = schema;
  }

  /**
   * Begins the read transaction.
   *
   * @param documents whether the rows of full-text and R-Tree tables replicate
   */
  public static Reading open(Path database, TablePatterns excluded, boolean documents)
      throws SQLException {
    return open(
        database,
        in ->
            new Reading(
                in,
                Bookkeeping.load(in),
                new SchemaReader(excluded).read(in),
                excluded,
                documents && HashTable.exists(in)));
  }

  /** The same without documents, for a caller that knows the schema. See {@link #hasSchema}. */
  public static Reading open(Path database, TablePatterns excluded, DatabaseSchema schema)
      throws SQLException {
    return open(database, in -> new Reading(in, Bookkeeping.load(in), schema, excluded, false));
  }

  private interface Opener {
    Reading on(Connection connection) throws SQLException;
  }

  private static Reading open(Path database, Opener opener) throws SQLException {
    Connection connection = new DatabaseFile(database, LOCK_WAIT).connectReadOnly();
    try {
      Statements.execute(connection, "BEGIN");
      return opener.on(connection);
    } catch (SQLException | RuntimeException e) {
      connection.close();
      throw e;
    }
  }

  /** Whether the schema that it was given is the file's at that moment. */
  public boolean hasSchema() throws SQLException {
    return Statements.number(connection, "PRAGMA main.schema_version") == schema.version();
  }

  /** The row or a tombstone for each key, to compare it. */
  public void find(TableSchema table, List<List<SqliteValue>> wanted, SqlConsumer<RowImage> visitor)
      throws SQLException {
    CanonicalKey keys = keys(table);
    TableShape shape = table.shape();
    try (RowReader reader = new RowReader(connection, table, LargeValues.COMPARED)) {
      for (List<SqliteValue> key : wanted) {
        long hash = keys.keyHash(keys.encode(key));
        StoredRow row = reader.find(key);
        visitor.accept(
            row == null
                ? new RowImage(shape, key, List.of(), true, false, hash)
                : row.image(shape, hash));
      }
    }
  }

  /** The committed bookkeeping at that moment. */
  public ReplicaState state() {
    return state;
  }

  /**
   * {@link RowImage#keyHash} of every row whose value is not what the order log made it, or is not
   * in its table: pending, deferred and held rows.
   */
  public Set<Long> undecided() {
    return get(
        "read the pending keys",
        () -> {
          Set<Long> hashes = new HashSet<>();
          addPending(hashes);
          HeldRows.forEachKeyHash(connection, hashes::add);
          ParkedRows.forEachDeferred(connection, hashes::add);
          return hashes;
        });
  }

  private void addPending(Set<Long> hashes) throws SQLException {
    Map<Long, TableSchema> byId = new HashMap<>();
    Map<Long, CanonicalKey> keys = new HashMap<>();
    for (TableSchema table : tables) {
      byId.put(table.id(), table);
      keys.put(table.id(), keys(table));
      if (table.shadow().isPresent()) {
        try (DocumentHashes documents = new DocumentHashes(connection, table)) {
          CanonicalKey key = keys(table);
          LongStream.of(documents.changed(RowidRanges.all()))
              .forEach(rowid -> hashes.add(key.keyHash(CanonicalKey.ofRowid(rowid))));
        }
      }
    }
    try (ChangeLog log = ChangeLog.open(connection, schema)) {
      ChangeLog.Visitor visitor =
          (seq, id, row) -> {
            TableSchema table = byId.get(id);
            CanonicalKey canonical = keys.get(id);
            if (table != null && canonical != null) {
              List<SqliteValue> key = log.key(row, RowReader.keyArity(table));
              hashes.add(canonical.keyHash(canonical.encode(key)));
            }
            return true;
          };

      log.tail(state.newestOwnSeq(), visitor);
    }
  }

  private CanonicalKey keys(TableSchema table) {
    return new CanonicalKey(table, schema.encoding());
  }

  /**
   * Hashes all tables.
   *
   * @param without {@link RowImage#keyHash} of rows that do not count: {@link #undecided} of all
   *     nodes
   */
  public TableHashes hashes(Set<Long> without) {
    return get(
        "hash the tables",
        () -> {
          Map<String, TableHash> hashes = new HashMap<>();
          hashedRows.set(0);
          allRows = count();
          for (TableSchema table : tables) {
            // Without hooks nobody knows yet what of it is pending.
            if (table.id() > 0) {
              hashes.put(Sql.fold(table.name()), hash(table, without));
            }
          }
          return new TableHashes(state.position(), hashes);
        });
  }

  /** Digests of the search indexes by name in lower case. Call after {@link #hashes}. */
  public Map<String, IndexDigest> indexes() {
    return get(
        "hash the search indexes",
        () -> IndexHashes.read(connection, schema, excluded, undecidedTables));
  }

  private long count() throws SQLException {
    long rows = 0;
    for (TableSchema table : tables) {
      rows += Statements.number(connection, "SELECT count(*) FROM main." + Sql.quote(table.name()));
    }
    return rows;
  }

  /** How far {@link #hashes} is; any thread may ask. */
  public long hashedRows() {
    return hashedRows.get();
  }

  /** How many rows {@link #hashes} has to read, about; 0 before it knows. Any thread may ask. */
  public long allRows() {
    return allRows;
  }

  /** Has {@link #hashes} fail soon; any thread may. */
  public void abandon() {
    abandoned = true;
  }

  private TableHash hash(TableSchema table, Set<Long> without) throws SQLException {
    TableHash.Sum sum = new TableHash.Sum(TableHashes.BUCKETS);
    each(
        table,
        (_, keyHash, hash) -> {
          if (abandoned) {
            throw new IllegalStateException("cannot compare: the comparison was cancelled");
          }
          hashedRows.setRelease(hashedRows.getPlain() + 1);
          if (without.isEmpty() || !without.contains(keyHash)) {
            sum.add(TableHashes.bucket(keyHash), hash);
          } else {
            undecidedTables.add(Sql.fold(table.name()));
          }
        });
    return sum.total();
  }

  /**
   * The keys of some rows, in no order, each with the hash of its row; reads the whole table.
   *
   * @param table its name in any case; nothing is read when there is no such table here
   */
  public void rows(String table, LongPredicate keyHashes, BiConsumer<RowImage, String> reader) {
    var unused =
        get(
            "read table " + table,
            () -> {
              for (TableSchema known : tables) {
                if (Sql.fold(known.name()).equals(Sql.fold(table))) {
                  TableShape shape = known.shape();
                  each(
                      known,
                      (key, keyHash, hash) -> {
                        if (keyHashes.test(keyHash)) {
                          reader.accept(
                              new RowImage(shape, key, List.of(), true, false, keyHash),
                              hash.toString());
                        }
                      });
                }
              }
              return true;
            });
  }

  private interface RowVisitor {
    void visit(List<SqliteValue> key, long keyHash, HashValue128 hash);
  }

  /** Every row that the order log put into the table, waiting ones included. */
  private void each(TableSchema table, RowVisitor visitor) throws SQLException {
    CanonicalKey keys = keys(table);
    Set<Long> parked = new HashSet<>();
    parked(table, image -> parked.add(image.keyHash()));
    long[] inherited = inherited(table);
    try (TableScan scan = new TableScan(connection, table)) {
      scan.forEach(
          (key, rowHash) -> {
            if (!key.contains(SqliteValue.Null.NULL)) {
              long hash = keys.keyHash(keys.encode(key));
              if ((parked.isEmpty() || !parked.contains(hash)) && !isAmong(inherited, key)) {
                visitor.visit(key, hash, rowHash);
              }
            }
          });
    }
    RowHash rowHash = new RowHash(table);
    parked(
        table,
        image ->
            visitor.visit(image.key(), image.keyHash(), rowHash.of(image.key(), image.values())));
  }

  /** They are not in the order log, and no repair may take their absence elsewhere for a delete. */
  private long[] inherited(TableSchema table) throws SQLException {
    if (table.shadow().isEmpty()) {
      return new long[0];
    }
    try (DocumentHashes documents = new DocumentHashes(connection, table)) {
      return documents.inherited();
    }
  }

  private static boolean isAmong(long[] rowids, List<SqliteValue> key) {
    return key.get(0) instanceof SqliteValue.Int rowid
        && Arrays.binarySearch(rowids, rowid.value()) >= 0;
  }

  /** Rows of the order log that are out of the table only for now. */
  private void parked(TableSchema table, Consumer<RowImage> visitor) throws SQLException {
    Consumer<RowImage> fitting =
        image -> {
          if (image.shape().columns().equals(table.columns())) {
            visitor.accept(
                new RowImage(
                    table.shape(), image.key(), image.values(), false, false, image.keyHash()));
          }
        };

    HeldRows.forEachWaiting(connection, table.name(), fitting);
  }

  private static <T> T get(String what, Source<T> source) {
    try {
      return source.get();
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot(what, e);
    }
  }

  @Override
  public void close() {
    try {
      connection.close();
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("close a reading", e);
    }
  }

  private interface Source<T> {
    T get() throws SQLException;
  }
}
