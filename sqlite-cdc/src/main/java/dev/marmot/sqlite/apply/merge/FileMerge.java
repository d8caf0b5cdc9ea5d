package dev.marmot.sqlite.apply.merge;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.apply.TableWriter;
import dev.marmot.sqlite.apply.WriteSide;
import dev.marmot.sqlite.apply.merge.MergeNotes.Written;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.db.ImmutableFile;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.state.SchemaMemory;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.triggers.Hooks;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.SchemaReader;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Merges copies of other nodes' files into the live file . Confined to one open apply transaction,
 * so the change log does not see what it writes.
 */
public final class FileMerge {
  private final WriteSide side;
  private final MergeNotes notes;
  private final int self;

  /** Is told of a key that a change log names. */
  private interface KeyVisitor {
    void visit(TablePair table, List<SqliteValue> key, boolean inserted) throws SQLException;
  }

  private FileMerge(WriteSide side, MergeNotes notes, int self) {
    this.side = side;
    this.notes = notes;
    this.self = self;
  }

  /**
   * Merges the sources in their order.
   *
   * @param reader of the same tables that replicate in the live file
   * @throws SqliteReplicationException if a row has no place in the live file
   */
  public static List<MergeCounts> run(
      WriteSide side, SchemaReader reader, int self, List<MergeSource> sources)
      throws SQLException {
    List<MergeCounts> counts = new ArrayList<>();
    try (MergeNotes notes = new MergeNotes(side.connection())) {
      FileMerge merge = new FileMerge(side, notes, self);
      merge.noteOwnWrites();
      for (MergeSource source : sources) {
        try (Connection copy = ImmutableFile.connect(source.copy())) {
          counts.add(merge.merge(source, copy, reader.read(copy)));
        }
      }
    }
    return counts;
  }

  private void noteOwnWrites() throws SQLException {
    ChangeLog log = side.changeLog();
    log.tail(
        0,
        (seq, id, row) -> {
          TableWriter table = side.tables().withId(id);
          if (table != null) {
            List<SqliteValue> key = log.key(row, RowReader.keyArity(table.schema()));
            if (!key.contains(SqliteValue.Null.NULL)) {
              notes.write(
                  false, id, table.keys().encode(key), how(ChangeLog.cause(row).inserted()));
            }
          }
          return true;
        });
  }

  private static Written how(boolean inserted) {
    return inserted ? Written.INSERTED : Written.CHANGED;
  }

  private MergeCounts merge(MergeSource source, Connection copy, DatabaseSchema schema)
      throws SQLException {
    Map<String, TablePair> tables = new TreeMap<>();
    try (ChangeLog log = ChangeLog.open(copy, schema)) {
      for (TableSchema theirs : schema.all()) {
        pair(source.node(), copy, theirs).ifPresent(it -> tables.put(Sql.fold(theirs.name()), it));
      }
      notes.nextSource();
      forEachKey(
          log,
          tables.values(),
          (table, key, inserted) ->
              notes.write(true, table.id(), table.canonical(key), how(inserted)));
      // A migration changes rows without logging them.
      boolean migrated =
          SchemaMemory.hasPending(copy) || SchemaMemory.hasPending(side.connection());
      Map<String, TablePair> equal = new TreeMap<>(tables);
      equal.keySet().retainAll(migrated ? Set.of() : source.equalTables());
      List<DeclaredReference> references =
          Stream.concat(
                  DeclaredReference.read(side.connection()).stream(),
                  DeclaredReference.read(copy).stream())
              .distinct()
              .toList();
      SourceWrites writes = new SourceWrites(side, notes, self, source.node());
      for (TablePair table : decide(copy, tables, equal.keySet(), references)) {
        writes.apply(table);
      }
      // A parent can go once its children have gone.
      for (long before = -1; before != writes.counts().written(); ) {
        before = writes.counts().written();
        forEachKey(
            log, equal.values(), (table, key, inserted) -> writes.delete(table, key, references));
      }
      return writes.counts();
    } finally {
      for (TablePair table : tables.values()) {
        table.close();
      }
    }
  }

  /** Empty for an empty table that the live file lacks. */
  private Optional<TablePair> pair(int node, Connection copy, TableSchema theirs)
      throws SQLException {
    TableWriter mine = side.tables().named(theirs.name());
    if (mine != null && TablePair.fit(mine.schema(), theirs)) {
      return Optional.of(new TablePair(side.connection(), mine, copy, theirs));
    } else if (Statements.number(copy, "SELECT 1 FROM main." + Sql.quote(theirs.name())) == 0) {
      return Optional.empty();
    }
    throw new SqliteReplicationException(
        "cannot merge: node %d lacks table %s of node %d, or declares it with another key or other columns; declare the table alike in both files"
            .formatted(self, theirs.name(), node),
        null);
  }

  /** Notes the outcome of every row; returns the tables with work, in the order to do it. */
  private List<TablePair> decide(
      Connection copy,
      Map<String, TablePair> tables,
      Set<String> equal,
      List<DeclaredReference> references)
      throws SQLException {
    List<TablePair> differing = new ArrayList<>();
    Set<String> written = new HashSet<>();
    for (Map.Entry<String, TablePair> entry : tables.entrySet()) {
      TablePair table = entry.getValue();
      RowIdentity identity = new RowIdentity(table.schema(), references);
      Set<RowOutcome> outcomes =
          new RowComparison(table, notes, identity, equal.contains(entry.getKey())).run();
      if (!outcomes.isEmpty()) {
        differing.add(table);
      }
      if (outcomes.stream().anyMatch(RowOutcome::writes)) {
        written.add(entry.getKey());
      }
    }
    new Lineage(side.connection(), copy, tables, notes).orphan(references, written);
    differing.sort(Comparator.comparing(table -> table.schema().readsOthers()));
    return differing;
  }

  private static void forEachKey(ChangeLog log, Collection<TablePair> tables, KeyVisitor visitor)
      throws SQLException {
    Map<Long, TablePair> byNumber = new HashMap<>();
    tables.forEach(table -> byNumber.put(table.sourceSchema().id(), table));
    log.tail(
        0,
        (seq, id, row) -> {
          TablePair table = id == Hooks.NO_TABLE ? null : byNumber.get(id);
          if (table != null) {
            List<SqliteValue> key = log.key(row, RowReader.keyArity(table.schema()));
            if (!key.contains(SqliteValue.Null.NULL)) {
              visitor.visit(table, key, ChangeLog.cause(row).inserted());
            }
          }
          return true;
        });
  }
}
