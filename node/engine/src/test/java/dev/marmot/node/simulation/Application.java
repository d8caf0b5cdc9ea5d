package dev.marmot.node.simulation;

import dev.marmot.node.simulation.Coverage.Event;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.SqliteValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.random.RandomGenerator;

/**
 * An application that writes its own file: random transactions of several statements over several
 * tables. Confined to the simulation's thread.
 */
final class Application {
  private static final int UNIQUE_VALUES = 2;
  private static final int MOST_WITHOUT_KEY = 8;
  private static final List<Statements.OnConflict> MODES = List.of(Statements.OnConflict.values());

  private final int node;
  private final WriteLedger ledger;
  private final Coverage coverage;
  private final BiConsumer<MemoryFile, Statements> twin;
  private final int largeEvery;
  private final Setup.More more;

  /**
   * @param twin runs the statements of each transaction elsewhere, too, before it is committed
   */
  Application(int node, World world, BiConsumer<MemoryFile, Statements> twin) {
    this.twin = twin;
    this.node = node;
    this.ledger = world.ledger();
    this.coverage = world.coverage();
    this.largeEvery = world.setup().largeEvery();
    this.more = world.setup().more();
  }

  /** One transaction; returns whether it committed a change. */
  boolean transact(MemoryDisk disk, Set<Sabotage> sabotage, RandomGenerator random) {
    MemoryFile next = disk.current().copy();
    Statements statements = new Statements(next, sabotage, new Writes(next));
    int count = random.nextInt(8) == 0 ? 8 : 1 + random.nextInt(3);
    for (int i = 0; i < count; i++) {
      statement(statements, next, random);
    }
    List<LocalWrite> writes = statements.writes();
    if (random.nextInt(20) == 0 || writes.isEmpty()) {
      ledger.forget(writes);
      return false;
    }
    twin.accept(next, statements);
    writes.forEach(write -> size(next, write));
    next.large.retainAll(next.rows.keySet());
    disk.commit(next, writes);
    coverage.count(Event.LOCAL_TRANSACTIONS);
    coverage.count(Event.LOCAL_WRITES, writes.size());
    return true;
  }

  private void size(MemoryFile file, LocalWrite write) {
    file.large.remove(write.key);
    if (largeEvery > 0 && write.token % largeEvery == 0 && !write.delete) {
      file.large.add(write.key);
      coverage.count(Event.LARGE_ROWS);
    }
  }

  /** All rows that are too large are written anew, and are not; returns whether there were any. */
  boolean shrink(MemoryDisk disk) {
    MemoryFile next = disk.current().copy();
    List<RowKey> large = SampleTable.KEYS.stream().filter(next::isLarge).toList();
    Statements statements = new Statements(next, Set.of(), new Writes(next));
    for (RowKey key : large) {
      int unique = SampleTable.named(key.table()).uniqueColumns();
      statements.update(
          Statements.OnConflict.ABORT,
          key,
          key,
          Objects.requireNonNull(next.rows.get(key)).values().subList(0, unique));
    }
    next.large.clear();
    if (!large.isEmpty()) {
      disk.commit(next, statements.writes());
    }
    return !large.isEmpty();
  }

  private void statement(Statements statements, MemoryFile file, RandomGenerator random) {
    if (more != Setup.More.NONE && random.nextInt(3) > 0) {
      if (more == Setup.More.KEYLESS) {
        statementWithoutKey(statements, file, random);
      } else {
        statementInThreads(statements, file, random);
      }
      return;
    }
    RowKey key = SampleTable.KEYS.get(random.nextInt(SampleTable.KEYS.size()));
    SampleTable table = SampleTable.named(key.table());
    Statements.OnConflict mode = MODES.get(random.nextInt(MODES.size()));
    List<SqliteValue> unique = uniqueValues(table, random);
    RowImage stored = file.rows.get(key);
    if (file.isLarge(key)) {
      return; // it stays so for long, as files that somebody uploaded do
    }
    switch (random.nextInt(10)) {
      case 0, 1 -> statements.delete(key);
      case 2 -> {
        RowKey other = table.key(random.nextInt(table.keys()));
        if (stored != null) {
          coverage.count(Event.KEY_CHANGES, other.equals(key) ? 0 : 1);
          statements.update(mode, key, other, unique);
        }
      }
      case 3, 4 -> {
        if (stored != null) {
          statements.update(mode, key, key, unique);
        }
      }
      case 5 -> swap(statements, file, table, random);
      default -> statements.insert(mode, key, unique);
    }
    if (!file.notes.isEmpty()) {
      coverage.count(Event.NO_OPS_WITH_NOTES);
    }
  }

  /** SQLite chooses the rowid; the application finds its rows by what is in them. */
  private static void statementWithoutKey(
      Statements statements, MemoryFile file, RandomGenerator random) {
    SampleTable table = random.nextInt(3) > 0 ? SampleTable.KEYLESS : SampleTable.LISTED;
    List<RowKey> rows = rows(file, table);
    Statements.OnConflict mode = MODES.get(random.nextInt(MODES.size()));
    List<SqliteValue> unique = uniqueValues(table, random);
    int action = random.nextInt(MOST_WITHOUT_KEY);
    if (action >= rows.size()) {
      statements.insert(mode, table, unique);
    } else if (action % 2 == 0) {
      statements.delete(rows.get(random.nextInt(rows.size())));
    } else {
      RowKey key = rows.get(random.nextInt(rows.size()));
      statements.update(mode, key, key, unique);
    }
  }

  /** Rows reference others whose keys SQLite has chosen. */
  private static void statementInThreads(
      Statements statements, MemoryFile file, RandomGenerator random) {
    SampleTable table = random.nextInt(3) > 0 ? SampleTable.THREAD : SampleTable.DETAIL;
    List<RowKey> rows = rows(file, table);
    List<RowKey> threads = rows(file, SampleTable.THREAD);
    List<SqliteValue> reference =
        threads.isEmpty() || random.nextInt(4) == 0
            ? List.of(SqliteValue.Null.NULL)
            : List.of(
                new SqliteValue.Int(
                    SampleTable.number(threads.get(random.nextInt(threads.size())))));
    Statements.OnConflict mode = MODES.get(random.nextInt(MODES.size()));
    int action = random.nextInt(MOST_WITHOUT_KEY);
    if (action < rows.size() && action % 2 == 0) {
      statements.delete(rows.get(action));
    } else if (action < rows.size()) {
      statements.update(mode, rows.get(action), rows.get(action), reference);
    } else if (table == SampleTable.THREAD) {
      statements.insert(mode, table, reference);
    } else {
      statements.insert(mode, table.key(random.nextInt(table.keys())), reference);
    }
  }

  private static List<RowKey> rows(MemoryFile file, SampleTable table) {
    return file.keys().stream().filter(key -> SampleTable.named(key.table()) == table).toList();
  }

  /** Two rows exchange their unique values, by way of NULL. */
  private static void swap(
      Statements statements, MemoryFile file, SampleTable table, RandomGenerator random) {
    RowKey one = table.key(random.nextInt(table.keys()));
    RowKey other = table.key(random.nextInt(table.keys()));
    RowImage first = file.rows.get(one);
    RowImage second = file.rows.get(other);
    if (first == null || second == null || one.equals(other)) {
      return;
    }
    List<SqliteValue> ofFirst = first.values().subList(0, table.uniqueColumns());
    List<SqliteValue> ofSecond = second.values().subList(0, table.uniqueColumns());
    List<SqliteValue> nulls =
        ofFirst.stream().map(v -> (SqliteValue) SqliteValue.Null.NULL).toList();
    statements.update(Statements.OnConflict.ABORT, one, one, nulls);
    statements.update(Statements.OnConflict.ABORT, other, other, ofFirst);
    statements.update(Statements.OnConflict.ABORT, one, one, ofSecond);
  }

  private static List<SqliteValue> uniqueValues(SampleTable table, RandomGenerator random) {
    List<SqliteValue> values = new ArrayList<>();
    for (int i = 0; i < table.uniqueColumns(); i++) {
      int choice = random.nextInt(UNIQUE_VALUES + 1);
      values.add(choice == 0 ? SqliteValue.Null.NULL : SampleTable.uniqueValue(choice));
    }
    return values;
  }

  /** Notes each write in the ledger, and what it replaced. */
  private final class Writes implements Statements.Recorder {
    private final MemoryFile file;

    private Writes(MemoryFile file) {
      this.file = file;
    }

    @Override
    public LocalWrite wrote(RowKey key, boolean delete) {
      return ledger.add(node, file.file, key, delete);
    }

    @Override
    public void replaced(RowImage row, LocalWrite by) {
      ledger.replaced(row, by);
      if (!SampleTable.key(row).equals(by.key)) {
        coverage.count(Event.DISPLACED_LOCALLY);
      }
    }
  }
}
