package dev.marmot.sqlite.migration.capture;

import dev.marmot.sqlite.Held;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.file.bookkeeping.Bookkeeping;
import dev.marmot.sqlite.file.bookkeeping.SchemaRule;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.bookkeeping.WriterIndex;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.IdentifiedTables;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.kept.KeptRows;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import dev.marmot.sqlite.schema.CanonicalKey;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Rows of other nodes that arrived in the middle of a rebuild in several transactions, after the
 * tool had copied their table. The rebuild lacks them, but the application did not leave them out
 * (docs/internals/schema.md#concurrent-writes). Confined to one thread, for one schema change.
 *
 * <p>A new table that resembles another one is noted as its possible copy. If that guess is wrong,
 * a few more writes count as concurrent with the rebuild.
 */
public final class LateRows {
  private static final String KEY = "copy of ";

  /** A tool does not pause for longer. */
  private static final Duration VALID = Duration.ofMinutes(10);

  /** By the id of the table: the position at which its copy was created. */
  private final Map<Long, Long> copiedAt = new HashMap<>();

  private final Map<Long, TableSchema> tables = new HashMap<>();

  private final List<RowImage> vanished = new ArrayList<>();
  private final List<RowKey> overwritten = new ArrayList<>();
  private String encoding = "";

  /** Whether another file has written a key after a position. */
  private BiPredicate<Long, Long> isForeign = (_, _) -> false;

  private LateRows() {}

  /**
   * @param then the file before the change, if a read snapshot shows it
   */
  static LateRows read(
      Optional<Connection> then, FileSchema known, Layout now, StoreOptions options)
      throws SQLException {
    LateRows late = new LateRows();
    if (then.isPresent() && options.keeps(SchemaRule.LATE_ROWS_STAY)) {
      late.read(then.get(), known, now, options);
    }
    return late;
  }

  private void read(Connection then, FileSchema known, Layout now, StoreOptions options)
      throws SQLException {
    for (Note note : notes(then, options.clock())) {
      MigratedTable table = known.tables().get(note.table());
      MigratedTable copy = known.tables().get(note.copy());
      if (table != null && copy != null && !isUnrelated(copy, table, now) && isFilled(then, copy)) {
        copiedAt.put(table.id(), note.position());
      }
    }
    if (!copiedAt.isEmpty()) {
      DatabaseSchema schema = IdentifiedTables.of(options.schemaReader().read(then), known);
      schema.tables().values().forEach(table -> tables.put(table.identity(), table));
      encoding = schema.encoding();
      ReplicaState state = Bookkeeping.load(then);
      long from = Math.max(state.windowStart(), Collections.min(copiedAt.values()) + 1);
      WriterIndex writers = WriterIndex.loaded(Bookkeeping.writers(then), from);
      isForeign =
          (hash, position) ->
              writers.find(hash, Math.max(from, position + 1), it -> it.file() != state.file())
                  != null;
    }
  }

  private record Note(long table, long copy, long position) {}

  private static List<Note> notes(Connection connection, InstantSource clock) throws SQLException {
    List<Note> valid = new ArrayList<>();
    try (Query notes =
        new Query(
            connection, "SELECT key,value FROM main.__marmot_meta WHERE key GLOB '" + KEY + "*'")) {
      notes.forEach(
          row -> {
            long[] note =
                Stream.of(row.text(1).split(" ", -1)).mapToLong(Long::parseLong).toArray();
            if (clock.millis() - note[2] < VALID.toMillis()) {
              valid.add(
                  new Note(Long.parseLong(row.text(0).substring(KEY.length())), note[0], note[1]));
            }
          });
    }
    return valid;
  }

  /** The oldest position up to which a rebuild that may be under way has seen the rows. */
  public static long seenByRebuild(Connection connection, long position, InstantSource clock)
      throws SQLException {
    return notes(connection, clock).stream().mapToLong(Note::position).reduce(position, Math::min);
  }

  /** A rebuild drops or renames its copy, or else has named it after the table. */
  private static boolean isUnrelated(MigratedTable copy, MigratedTable table, Layout now) {
    String name = Sql.fold(copy.name());
    return now.tables().containsKey(name) && !name.contains(Sql.fold(table.name()));
  }

  /** A copy that was still empty is filled in this very change, from all rows. */
  private static boolean isFilled(Connection then, MigratedTable copy) throws SQLException {
    return Statements.number(
            then, "SELECT EXISTS(SELECT 1 FROM main." + Sql.quote(copy.name()) + ")")
        != 0;
  }

  /** Takes the late rows out of the keys in which a rebuilt table differs. */
  TableComparison.Sink filter(long id, TableComparison rows, TableComparison.Sink keys) {
    TableSchema table = tables.get(id);
    Long position = copiedAt.get(id);
    if (table == null || position == null) {
      return keys;
    }

    CanonicalKey canonical = new CanonicalKey(table, encoding);
    return key -> {
      long hash = canonical.keyHash(canonical.encode(key));
      boolean late = isForeign.test(hash, position);
      Optional<StoredRow> row = late ? rows.vanished(key) : Optional.empty();
      if (row.isPresent()) {
        vanished.add(row.get().image(table.shape(), hash));
        return;
      }
      if (late) {
        overwritten.add(new RowKey(table.name(), canonical.encode(key)));
      }
      keys.add(key);
    };
  }

  /** The position up to which the migration has seen the rows of the tables that it replaces. */
  long seen(long position, Predicate<Long> replaced) {
    return copiedAt.entrySet().stream()
        .filter(copy -> replaced.test(copy.getKey()))
        .mapToLong(Map.Entry::getValue)
        .reduce(position, Math::min);
  }

  /** The applier stores the vanished rows again; what the copy overwrote is logged everywhere. */
  void keep(KeptRows kept) throws SQLException {
    for (RowImage row : vanished) {
      kept.held().add(row, 0, Held.WAITING);
    }
    for (RowKey key : overwritten) {
      kept.skipped().add(key);
    }
  }

  /**
   * Notes the new tables that have most columns of an old one. In the transaction of the change.
   */
  static void noteCopies(
      Connection connection, FileSchema before, FileSchema after, long position, long millis)
      throws SQLException {
    try (Query note =
        new Query(connection, "INSERT OR REPLACE INTO main.__marmot_meta VALUES(?1,?2)")) {
      for (MigratedTable copy : after.tables().values()) {
        for (MigratedTable table :
            before.tables().containsKey(copy.id())
                ? List.<MigratedTable>of()
                : before.tables().values()) {
          long common =
              table.columns().stream()
                  .filter(column -> copy.column(column.name()).isPresent())
                  .count();
          if (2 * common > table.columns().size()) {
            note.bind(1, KEY + table.id())
                .bind(2, copy.id() + " " + position + " " + millis)
                .update();
          }
        }
      }
    }
  }
}
