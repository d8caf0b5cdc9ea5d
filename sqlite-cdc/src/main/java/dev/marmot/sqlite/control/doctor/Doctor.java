package dev.marmot.sqlite.control.doctor;

import dev.marmot.sqlite.file.bookkeeping.SchemaPace;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.DatabaseFileException;
import dev.marmot.sqlite.migration.apply.PlannedChange;
import dev.marmot.sqlite.migration.capture.TriedScript;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.SchemaReader;
import dev.marmot.sqlite.schema.TablePatterns;
import dev.marmot.sqlite.schema.TableSchema;
import dev.marmot.sqlite.schema.TriggerSql;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

/** Examines a file: what replicates, what does not, and what to mind. Immutable. */
public final class Doctor {
  private static final Duration LOCK_WAIT = Duration.ofSeconds(2);

  private final TablePatterns excluded;
  private final boolean integrity;

  /**
   * @param excluded tables that are not to replicate
   * @param integrity whether every page is read to see that the file is sound
   */
  public Doctor(TablePatterns excluded, boolean integrity) {
    this.excluded = excluded;
    this.integrity = integrity;
  }

  /**
   * Says what a migration that is run on another node will do to a file. Writes nothing to it.
   *
   * @param script SQL statements, separated by semicolons
   * @throws DatabaseFileException when the file cannot be read, or SQLite refuses the script
   */
  public List<PlannedChange> plan(Path path, String script) {
    StoreOptions options =
        StoreOptions.defaults("doctor")
            .withExcluded(excluded)
            .withSchema(new SchemaPace(Duration.ZERO));
    try (Connection connection = new DatabaseFile(path, LOCK_WAIT).connectReadOnly()) {
      String up = MigrationFile.up(script);
      TriedScript tried = TriedScript.run(connection, options, up);
      Duration longest = options.schema().orElseThrow().longestLock();
      return PlannedChange.withWrites(
          connection,
          tried.before(),
          PlannedChange.of(connection, tried.before(), tried.after(), longest),
          TriggerSql.updatedBy(up));
    } catch (SQLException | IOException e) {
      throw new DatabaseFileException(
          "cannot plan the migration of "
              + path
              + ": "
              + e.getMessage()
              + "; check that the script fits the file's schema",
          e);
    }
  }

  /**
   * Examines one file. Writes nothing to it.
   *
   * @throws DatabaseFileException when it cannot be read
   */
  public Report examine(Path path) {
    DatabaseFile file = new DatabaseFile(path, LOCK_WAIT);
    try (Connection connection = file.connectReadOnly()) {
      Findings findings = new Findings();
      FileCheck check = new FileCheck(path, connection, findings);
      check.settings();
      if (integrity && !check.integrity()) {
        return new Report(check.facts(), List.of(), findings.worstFirst(), List.of());
      }
      check.leftovers();
      check.otherDatabases(excluded);
      DatabaseSchema schema = new SchemaReader(excluded).read(connection);
      new TableCheck(connection, schema, findings).run();
      ToolCheck.run(connection, schema, findings);
      if (schema.all().isEmpty()) {
        findings.problem(
            "file", "no table of it replicates", "create the application's tables first");
      }
      FileCheck.application(findings);
      return new Report(
          check.facts(),
          schema.all().stream().map(TableSchema::name).sorted().toList(),
          findings.worstFirst(),
          findings.rules());
    } catch (SQLException e) {
      throw new DatabaseFileException(
          "cannot examine "
              + path
              + ": "
              + e.getMessage()
              + "; check that no other process holds a lock on it, and try again",
          e);
    }
  }
}
