package dev.marmot.sqlite.upgrade;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.file.bookkeeping.Bookkeeping;
import dev.marmot.sqlite.file.bookkeeping.SetBackCheck;
import dev.marmot.sqlite.file.codec.ChangeSetCodec;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.OwnTable;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.file.kept.ConflictKeys;
import dev.marmot.sqlite.file.triggers.HookSql;
import dev.marmot.sqlite.schema.CanonicalKey;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.SchemaReader;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.function.BiFunction;

/**
 * Converts Marmot's tables in a SQLite file of format 1, in one transaction. The application's
 * tables are only read, so it may keep writing. Confined to one thread.
 */
public final class FormatOneFile {
  private static final Duration LOCK_WAIT = Duration.ofSeconds(5);

  private final Connection connection;
  private final DatabaseSchema schema;
  private final FormatOneWriters writers;

  private FormatOneFile(Connection connection) throws SQLException {
    this.connection = connection;
    this.schema = new SchemaReader().read(connection);
    execute("BEGIN");
    this.writers = FormatOneWriters.read(connection, schema);
    execute("COMMIT");
  }

  /** The identity of a file of format 1; empty for any other file, or none. Changes nothing. */
  public static OptionalLong identity(Path database) {
    if (!Files.exists(database)) {
      return OptionalLong.empty();
    }
    try (Connection connection = new DatabaseFile(database, LOCK_WAIT).connect()) {
      String old =
          "SELECT count(*) FROM pragma_table_info('__marmot_writers','main') WHERE name='slot'";
      return Statements.number(connection, old) > 0 && Bookkeeping.exists(connection)
          ? OptionalLong.of(Statements.number(connection, "SELECT file FROM main.__marmot_state"))
          : OptionalLong.empty();
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("look into " + database, e);
    }
  }

  /** Converts a file that has an {@link #identity}; a failure leaves it as it was. */
  public static void convert(Path database) {
    String what = "convert " + database + " from format 1";
    try (Connection connection = new DatabaseFile(database, LOCK_WAIT).connect()) {
      Statements.execute(connection, "PRAGMA main.synchronous=FULL");
      var unused = Waiting.immediately(connection, what, new FormatOneFile(connection)::convertAll);
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot(what, e);
    }
  }

  private boolean convertAll() throws SQLException {
    // Format 1 has no marks; mark 0 means that none is known.
    rebuild(OwnTable.LAST, "origin,epoch,number,max_seq,max_seq AS newest_seq,0 AS mark,file");
    execute("DROP TABLE main.__marmot_writers");
    if (OwnTable.CHANGE_LOG.exists(connection)) {
      convertChangeLog();
    }
    Bookkeeping.create(connection, new SecureRandom());
    OlderTexts.rewrite(connection);
    convertImages(OwnTable.PARKED, (image, key) -> key);
    convertImages(
        OwnTable.HELD,
        (image, key) -> ByteBuffer.allocate(Long.BYTES).putLong(image.keyHash()).array());
    convertImages(OwnTable.CONFLICT, (image, key) -> ConflictKeys.of(image));
    try (Bookkeeping books = Bookkeeping.open(connection)) {
      writers.write(books);
    }
    execute(
        "UPDATE main.__marmot_meta SET value=value||' 0000000000000000' WHERE key='%s'"
            .formatted(SetBackCheck.START));
    return true;
  }

  /** No RENAME: it would rewrite the triggers, and fails if a view of the application is broken. */
  private void rebuild(OwnTable table, String columns, String... added) throws SQLException {
    String name = "main." + table.sqlName();
    execute("CREATE TABLE main.__marmot_format_1 AS SELECT " + columns + " FROM " + name);
    execute("DROP TABLE " + name);
    table.create(connection);
    for (String column : added) {
      execute("ALTER TABLE " + name + " ADD COLUMN " + column + " BLOB");
    }
    execute("INSERT INTO " + name + " SELECT * FROM main.__marmot_format_1");
    execute("DROP TABLE main.__marmot_format_1");
  }

  private void convertChangeLog() throws SQLException {
    List<String> keys = new ArrayList<>();
    try (Query query =
        new Query(
            connection,
            "SELECT name FROM pragma_table_info('__marmot_change_log','main') WHERE cid>1")) {
      query.forEach(row -> keys.add(row.text(0)));
    }
    rebuild(
        OwnTable.CHANGE_LOG,
        "seq,tbl," + HookSql.MARK + " AS mark,NULL AS time," + String.join(",", keys),
        keys.subList(2, keys.size()).toArray(String[]::new));
    for (TableSchema table : schema.tables().values()) {
      if (table.movable() && table.id() > 0) {
        pinShadowingRows(table);
      }
    }
  }

  /**
   * An inserted row without a declared key now moves if another node used its rowid, and the row
   * that it shadows takes its place. Format 1 kept shadowed rows only in the conflict log, so a row
   * that already shadows one is logged as an update, which never moves.
   */
  private void pinShadowingRows(TableSchema table) throws SQLException {
    try (Query inserted =
            new Query(connection, "SELECT seq,k0 FROM main.__marmot_change_log WHERE tbl=?1");
        Query pin =
            new Query(
                connection,
                "UPDATE main.__marmot_change_log SET tbl=-tbl WHERE seq=?1 AND EXISTS("
                    + "SELECT 1 FROM main.__marmot_skipped WHERE tbl=?2 AND k=?3)")) {
      inserted
          .bind(1, -table.id())
          .forEach(
              row ->
                  pin.bind(1, row.number(0))
                      .bind(2, Sql.fold(table.name()))
                      .bind(3, CanonicalKey.ofRowid(row.number(1)))
                      .update());
    }
  }

  /**
   * Gives each image its present key hash. Rowids stay: they are the ids that operators see.
   *
   * @param key the new value of column {@code k}, from the converted image and the old value
   */
  private void convertImages(OwnTable table, BiFunction<RowImage, byte[], byte[]> key)
      throws SQLException {
    String name = "main." + table.sqlName();
    List<Long> ids = new ArrayList<>();
    try (Query all = new Query(connection, "SELECT rowid FROM " + name);
        Query read = new Query(connection, "SELECT k,image FROM " + name + " WHERE rowid=?1");
        Query write =
            new Query(connection, "UPDATE " + name + " SET k=?2, image=?3 WHERE rowid=?1")) {
      all.forEach(row -> ids.add(row.number(0)));
      for (long id : ids) {
        read.bind(1, id)
            .forEach(
                row -> {
                  RowImage old = ChangeSetCodec.decode(row.bytes(1)).get(0);
                  RowImage image = FormatOneKeys.convert(old);
                  writers.found(old.keyHash(), image.keyHash());
                  write
                      .bind(2, key.apply(image, row.bytes(0)))
                      .bind(3, ChangeSetCodec.encode(List.of(image)));
                });
        write.bind(1, id).update();
      }
    }
  }

  private void execute(String sql) throws SQLException {
    Statements.execute(connection, sql);
  }
}
