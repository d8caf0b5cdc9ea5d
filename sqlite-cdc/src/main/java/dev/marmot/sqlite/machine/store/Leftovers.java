package dev.marmot.sqlite.machine.store;

import dev.marmot.sqlite.HeldRow;
import dev.marmot.sqlite.LoggedConflict;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.bookkeeping.Bookkeeping;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.codec.CodecException;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.OwnTable;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.state.SchemaMemory;
import dev.marmot.sqlite.file.kept.ConflictLog;
import dev.marmot.sqlite.file.kept.HeldRows;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.triggers.Hooks;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.SchemaReader;
import dev.marmot.sqlite.schema.TableSchema;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * What only Marmot's tables in a stopped node's file record about the application's rows. Confined
 * to one thread; it only reads.
 */
public final class Leftovers {
  private static final Duration LOCK_WAIT = Duration.ofSeconds(5);

  /** Up to format 6, it names the change log rows of the rows that were too large to be sent. */
  public static final String OVERSIZED = "__marmot_held_back";

  private Leftovers() {}

  /** Is told of everything, in this order. */
  public interface Visitor {
    /** How the file writes text. */
    void encoding(Charset charset);

    void conflict(LoggedConflict entry);

    void rejected(HeldRow row);

    /** A change that is not known to be replicated; the image has only the key. */
    void unsent(RowImage key);

    /** A schema change that is not known to be replicated. */
    void unsentSchema(String change);
  }

  /**
   * Reads a file; tells nothing if it was never replicated.
   *
   * @throws SqliteReplicationException when Marmot's tables cannot be read
   */
  public static void read(Path database, Visitor visitor) {
    try (Connection file = new DatabaseFile(database, LOCK_WAIT).connectReadOnly()) {
      Statements.execute(file, "BEGIN");
      if (!Bookkeeping.exists(file)) {
        return;
      }
      visitor.encoding(
          Charset.forName(Statements.text(file, "PRAGMA main.encoding").orElse("UTF-8")));
      if (OwnTable.CONFLICT.exists(file)) {
        ConflictLog.forEach(
            file,
            0,
            entry -> {
              visitor.conflict(entry);
              return true;
            });
      }
      if (OwnTable.HELD.exists(file)) {
        HeldRows.forEach(
            file,
            0,
            row -> {
              visitor.rejected(row);
              return true;
            });
      }
      if (!OwnTable.HIDDEN.exists(file)) {
        unsentOfFormatOne(file, visitor);
        return;
      }
      if (OwnTable.CHANGE_LOG.exists(file)) {
        unsent(file, visitor);
      }
      SchemaMemory.load(file)
          .ifPresent(known -> known.describePending().forEach(visitor::unsentSchema));
    } catch (SQLException | CodecException | IllegalArgumentException e) {
      throw new SqliteReplicationException(
          "cannot read Marmot's tables in %s: %s".formatted(database, e.getMessage()), e);
    }
  }

  public static boolean hasOversized(Connection file) throws SQLException {
    return Statements.number(
                file, "SELECT 1 FROM main.sqlite_schema WHERE name='" + OVERSIZED + "'")
            != 0
        && Statements.number(file, "SELECT count(*) FROM main." + OVERSIZED) > 0;
  }

  private static void unsent(Connection file, Visitor visitor) throws SQLException {
    DatabaseSchema schema = new SchemaReader().read(file);
    Map<Long, TableSchema> tables = new HashMap<>();
    schema.all().forEach(table -> tables.put(table.id(), table));
    tables.remove(Hooks.NO_TABLE);
    long sent = Bookkeeping.load(file).newestOwnSeq();
    try (ChangeLog log = ChangeLog.open(file, schema)) {
      ChangeLog.Visitor tell =
          (seq, id, row) -> {
            TableSchema table = tables.get(id);
            if (table != null) {
              visitor.unsent(keyOnly(table, log.key(row, RowReader.keyArity(table))));
            }
            return true;
          };
      Set<Long> oversized = new HashSet<>();
      if (hasOversized(file)) {
        try (Query seqs = new Query(file, "SELECT seq FROM main." + OVERSIZED)) {
          seqs.forEach(row -> oversized.add(row.number(0)));
        }
      }
      log.tail(
          0,
          (seq, id, row) -> (seq <= sent && !oversized.contains(seq)) || tell.visit(seq, id, row));
    }
  }

  /** Its change log has no marks, and it knows neither oversized rows nor schema changes. */
  private static void unsentOfFormatOne(Connection file, Visitor visitor) throws SQLException {
    for (TableSchema table :
        OwnTable.CHANGE_LOG.exists(file)
            ? new SchemaReader().read(file).all()
            : List.<TableSchema>of()) {
      try (Query log =
          new Query(
              file,
              """
    SELECT * FROM main.__marmot_change_log WHERE tbl<>0 AND abs(tbl)=?1 AND seq>(SELECT ifnull(max(max_seq),0)
    FROM main.__marmot_last WHERE file=(SELECT file FROM main.__marmot_state)) ORDER BY seq""")) {
        log.bind(1, table.id())
            .forEach(
                row -> visitor.unsent(keyOnly(table, row.values(2, RowReader.keyArity(table)))));
      }
    }
  }

  private static RowImage keyOnly(TableSchema table, List<SqliteValue> key) {
    return new RowImage(table.shape(), key, List.of(), true, false, 0);
  }
}
