package dev.marmot.sqlite.file.bookkeeping;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.marmot.proto.v1.ValuePiece;
import dev.marmot.sqlite.LargeValue;
import dev.marmot.sqlite.file.codec.ValuePieces;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.ValueFiles;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.schema.Sql;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The large values that Marmot's own tables name, and the table in which a snapshot or an archive
 * carries their bytes. Pure functions of a connection.
 */
public final class StoredReferences {
  /** The condition that a column names any, as a format that takes the column. */
  public static final String ANY = "instr(%%s,x'%016x')".formatted(LargeValue.MARK);

  private static final String CARRIED = "__marmot__value";

  /** The columns with rows in a database or a mirror. */
  private static final String COLUMNS =
      """
      SELECT t.name, c.name FROM main.sqlite_schema t, pragma_table_info(t.name,'main') c
      WHERE t.name IN ('__marmot_hidden','__marmot_held','__marmot_conflict','__marmot__event',
        '__marmot__decision','__marmot__former')
      """;

  private StoredReferences() {}

  /** The digests in a stored row. Other bytes can pass for one, which only keeps a file longer. */
  public static Set<String> in(byte[] stored) {
    Set<String> found = new HashSet<>();
    ByteBuffer bytes = ByteBuffer.wrap(stored);
    for (int at = 0; at + LargeValue.REFERENCE_BYTES <= stored.length; at++) {
      if (bytes.getLong(at) == LargeValue.MARK) {
        found.add(LargeValue.of(stored, at).digest());
      }
    }
    return found;
  }

  /** Visits those of a database or a mirror, some of them repeatedly. In a transaction. */
  public static void forEach(Connection connection, Consumer<String> visitor) throws SQLException {
    try (Query columns = new Query(connection, COLUMNS)) {
      columns.forEach(row -> forEach(connection, row.text(0), row.text(1), visitor));
    }
  }

  /** The same for one column. */
  public static void forEach(
      Connection connection, String table, String column, Consumer<String> visitor)
      throws SQLException {
    String name = Sql.quote(column);
    try (Query rows =
        new Query(
            connection,
            "SELECT %1$s FROM main.%2$s WHERE typeof(%1$s)='blob' AND %3$s"
                .formatted(name, table, ANY.formatted(name)))) {
      rows.forEach(row -> in(row.bytes(0)).forEach(visitor));
    }
  }

  /** Gives a file the bytes of these values, as far as this node has them. In a transaction. */
  public static void carry(Connection connection, Iterable<String> values) throws SQLException {
    for (String digest : values) {
      LargeValue value =
          ValueFiles.find(digest)
              .map(file -> new LargeValue(false, file.toFile().length(), digest))
              .orElse(null);
      if (value != null) {
        Statements.execute(
            connection,
            "CREATE TABLE IF NOT EXISTS main.%s(digest TEXT, number INTEGER, piece BLOB, PRIMARY KEY(digest, number))"
                .formatted(CARRIED));
        try (Query add =
            new Query(connection, "INSERT OR IGNORE INTO main." + CARRIED + " VALUES(?1,?2,?3)")) {
          for (int i = 0; i < value.pieces(); i++) {
            add.bind(1, digest)
                .bind(2, i)
                .bind(3, ValuePieces.piece(value, i).toByteArray())
                .update();
          }
        }
      }
    }
  }

  /** Whether a file carries the bytes of any. */
  private static boolean carries(Connection connection) throws SQLException {
    return Statements.number(
                connection, "SELECT 1 FROM main.sqlite_schema WHERE name='" + CARRIED + "'")
            != 0
        && Statements.number(connection, "SELECT EXISTS(SELECT 1 FROM main." + CARRIED + ")") != 0;
  }

  /** Gives this node the bytes that a file carries. */
  public static void unload(Connection connection, ValueFiles files) throws SQLException {
    if (carries(connection)) {
      try (Query pieces =
          new Query(connection, "SELECT piece FROM main." + CARRIED + " ORDER BY digest, number")) {
        pieces.forEach(row -> files.add(parse(row.bytes(0))));
      }
    }
  }

  /** The same for a snapshot that has become a database or a mirror, and then keeps none. */
  public static void take(Connection connection, ValueFiles files) throws SQLException {
    if (carries(connection)) {
      unload(connection, files);
      try (Query delete = new Query(connection, "DELETE FROM main." + CARRIED)) {
        Waiting.untilUnlocked(delete::update, "take the large values of a snapshot");
      }
    }
  }

  private static ValuePiece parse(byte[] piece) throws SQLException {
    try {
      return ValuePiece.parseFrom(piece);
    } catch (InvalidProtocolBufferException e) {
      throw new SQLException("a piece of a large value is damaged", e);
    }
  }
}
