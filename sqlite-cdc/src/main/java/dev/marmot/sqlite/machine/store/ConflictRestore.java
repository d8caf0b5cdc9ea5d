package dev.marmot.sqlite.machine.store;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.ConflictHead;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.apply.merge.DeclaredReference;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.SqliteError;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Writes entries of the conflict log back as an application would, and logs what they replace in
 * the same transaction (docs/internals/merging.md#the-conflict-log). A refusal is an {@link
 * IllegalArgumentException} with the reason and a remedy. Thread-safe.
 */
public final class ConflictRestore {
  private static final Duration LOCK_WAIT = Duration.ofMillis(250);
  private static final String FOREIGN_KEY_FAILED = "FOREIGN KEY constraint failed";

  private final KeptView kept;
  private final CurrentFile file;
  private final StoreOptions options;
  private final int self;

  /**
   * What a restore would find now.
   *
   * @param version changes with the values that the restore would replace
   * @param obstacle why a restore with that version is refused
   */
  public record Preview(Optional<RowImage> present, String version, Optional<String> obstacle) {}

  /**
   * A committed restore.
   *
   * @param logged the ids of the entries that hold what it has replaced
   */
  public record Restored<T>(T result, List<Long> logged) {}

  ConflictRestore(KeptView kept, CurrentFile file, StoreOptions options, int self) {
    this.kept = kept;
    this.file = file;
    this.options = options;
    this.self = self;
  }

  public Preview preview(Conflict entry) {
    return file.sides()
        .status()
        .withSchema(
            "read the row",
            (in, schema) -> {
              ConflictComparison check =
                  new ConflictComparison(in, schema, entry, options.largeValues());
              return new Preview(check.present(), check.version(), check.obstacle());
            });
  }

  /**
   * Restores one row. The result is the row that was in its place.
   *
   * @param safe refuses if a row would get another parent, or none
   * @param version of a {@link Preview} that must still hold
   */
  public Restored<Optional<RowImage>> row(Conflict entry, boolean safe, Optional<String> version) {
    StatusSide.TableRead<Optional<RowImage>> write =
        (in, schema) -> {
          ConflictComparison check =
              new ConflictComparison(in, schema, entry, options.largeValues());
          if (version.isPresent() && !version.get().equals(check.version())) {
            throw new IllegalArgumentException(
                "the row has changed since it was shown, so nothing was written; look at its current values, and then decide again");
          }
          Optional<String> refusal =
              version.isPresent()
                  ? check.obstacle()
                  : safe ? check.wrongParent() : Optional.empty();
          if (refusal.isPresent()) {
            throw new IllegalArgumentException(refusal.get());
          }
          LosingRows.putBack(in, schema, entry);
          return check.present();
        };
    var restored = use(() -> withForeignKeys(entry, safe || version.isPresent(), write));
    kept.restored(List.of(KeptView.head(0, entry)));
    return restored;
  }

  /** SQLite reports foreign keys that it cannot enforce as a fault of the statement. */
  private <T> Restored<T> withForeignKeys(
      Conflict entry, boolean safe, StatusSide.TableRead<T> write) throws SQLException {
    try {
      return commit(entry, true, write);
    } catch (SQLException e) {
      boolean violated = SqliteError.reason(e).equals(FOREIGN_KEY_FAILED);
      if (violated && safe) {
        throw new IllegalArgumentException(
            "a row would be left without the row that it references; restore the parent or delete the children first, or repeat with --force",
            e);
      }
      if (!violated && !SqliteError.isStatementFault(e)) {
        throw e;
      }
      return commit(entry, false, write);
    }
  }

  /** Restores a displaced row with its dependents; see {@link UnitRestore#run}. */
  public Restored<UnitRestore.Result> unit(Conflict root, Map<String, SqliteValue> values) {
    ConflictUnits units = kept.units(true);
    List<Conflict> members =
        units.members(root).stream()
            .map(
                it ->
                    kept.conflict(it.head().id(), it.archived())
                        .orElseThrow(
                            () ->
                                new IllegalArgumentException(
                                    "its entries are being archived; try again")))
            .toList();
    StatusSide.TableRead<UnitRestore.Result> write =
        (in, schema) -> new UnitRestore(in, schema, units).run(root, values, members);
    Restored<UnitRestore.Result> restored = use(() -> commit(root, false, write));
    Set<Long> keys =
        restored.result().dependents().stream()
            .map(it -> it.losing().keyHash())
            .collect(Collectors.toSet());
    List<ConflictHead> heads = new ArrayList<>(List.of(KeptView.head(0, root)));
    units.entries(root).stream()
        .filter(it -> keys.contains(it.keyHash()))
        .forEach(it -> heads.add(it.head()));
    kept.restored(heads);
    return restored;
  }

  /** The store's usual advice would promise a retry, but nothing repeats a restore. */
  private <T> T use(Waiting.Action<T> action) {
    return file.sides()
        .watch()
        .use(
            "restore the row",
            () -> {
              try {
                return action.run();
              } catch (SQLException e) {
                throw new SqliteReplicationException(
                    "cannot restore the row: %s; nothing was changed. Fix the cause and restore it again, or write its values with SQL"
                        .formatted(SqliteError.reason(e)),
                    e);
              }
            });
  }

  /** On connections of its own, so that the status does not wait with it for the write lock. */
  private <T> Restored<T> commit(Conflict entry, boolean foreignKeys, StatusSide.TableRead<T> write)
      throws SQLException {
    DatabaseFile database = new DatabaseFile(file.get().path(), LOCK_WAIT);
    try (Connection writer = database.connect();
        Connection committed = database.connect()) {
      Statements.execute(writer, "PRAGMA foreign_keys=" + foreignKeys);
      return Waiting.immediately(
          writer,
          "restore the row",
          () -> {
            DatabaseSchema schema = options.schemaReader().read(writer);
            if (foreignKeys) {
              protectUnreplicatedChildren(writer, schema);
            }
            ReplacedRows replaced = new ReplacedRows(writer, schema, options);
            T result = write.from(writer, schema);
            long position = Math.max(0, file.sides().memory().state().position());
            return new Restored<>(result, replaced.log(committed, entry.losing(), self, position));
          });
    }
  }

  /** The conflict log cannot keep their rows, so no cascade may reach them. */
  private static void protectUnreplicatedChildren(Connection writer, DatabaseSchema schema)
      throws SQLException {
    for (DeclaredReference key : DeclaredReference.read(writer)) {
      if (schema.table(key.child()).isEmpty()) {
        String columns = key.from().stream().map(Sql::quote).collect(Collectors.joining(","));
        for (String event : List.of("DELETE", "UPDATE OF " + columns)) {
          Statements.execute(
              writer,
              "CREATE TEMP TRIGGER IF NOT EXISTS %s BEFORE %s ON main.%s BEGIN SELECT RAISE(ABORT,'%s'); END"
                  .formatted(
                      Sql.quote(event + key.child()),
                      event,
                      Sql.quote(key.child()),
                      FOREIGN_KEY_FAILED));
        }
      }
    }
  }
}
