package dev.marmot.sqlite.file.bookkeeping;

import dev.marmot.sqlite.file.codec.SchemaCodec;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.IdentifiedTables;
import dev.marmot.sqlite.file.ddl.state.NewestConstraints;
import dev.marmot.sqlite.file.ddl.state.SchemaMemory;
import dev.marmot.sqlite.schema.DatabaseSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What a file says about its own schema: which tables are which, and whether somebody has looked at
 * it since the application changed it last. Confined to the thread of the connection.
 */
final class KnownIdentities implements AutoCloseable {
  private static final String KNOWN = " FROM main.__marmot_schema WHERE cookie=?1";

  /** The first version is 0, and all others are hashes. */
  private static final long UNKNOWN = -1;

  /** Tells schemas apart, and whether the same one has more changes that are not ordered. */
  private static final String VERSION =
      "version+(SELECT count(*) FROM main.__marmot_schema_change)";

  private final Query version;
  private final Query content;
  private final Connection connection;
  private long known = UNKNOWN;

  private NewestConstraints declarations = NewestConstraints.NONE;
  private @Nullable FileSchema schema;
  private FileSchema ordered = FileSchema.EMPTY;

  private Set<Long> alteredAlone = Set.of();
  private Set<Long> convertedAlone = Set.of();

  KnownIdentities(Connection connection) throws SQLException {
    this.connection = connection;
    version = new Query(connection, "SELECT " + VERSION + KNOWN);
    content = new Query(connection, "SELECT " + VERSION + ",content,ordered" + KNOWN);
  }

  /**
   * Whether the file says the same as when it was last read; inside a transaction.
   *
   * @param cookie version of the schema that the transaction sees
   */
  boolean current(long cookie) throws SQLException {
    return version.bind(1, cookie).number(UNKNOWN) == known;
  }

  /** Whether the file has a known schema under this version. */
  boolean knows(long cookie) throws SQLException {
    return version.bind(1, cookie).number(UNKNOWN) != UNKNOWN;
  }

  /** Reads what the file says of these tables, and tells it to them. */
  DatabaseSchema tell(DatabaseSchema tables) throws SQLException {
    known = UNKNOWN;
    schema = null;
    content
        .bind(1, tables.version())
        .forEach(
            row -> {
              known = row.number(0);
              FileSchema file = SchemaCodec.decode(row.bytes(1));
              schema = file;
              boolean same = Arrays.equals(row.bytes(1), row.bytes(2));
              ordered = same ? file : SchemaCodec.decode(row.bytes(2));

              alteredAlone = same ? Set.of() : file.alteredSince(ordered);
            });

    declarations = NewestConstraints.read(connection);
    convertedAlone =
        schema == null || ordered.equals(schema)
            ? Set.of()
            : SchemaMemory.load(connection).orElseThrow().pendingConversions().keySet();
    FileSchema read = schema;
    return read == null ? tables : IdentifiedTables.of(tables, read);
  }

  /** What was read; empty while the application is changing the schema. */
  Optional<FileSchema> schema() {
    return Optional.ofNullable(schema);
  }

  /** The same without the changes that are not ordered yet. */
  FileSchema ordered() {
    return ordered;
  }

  /** Ids of the tables in which changes that are not ordered yet convert values. */
  Set<Long> convertedAlone() {
    return convertedAlone;
  }

  /** Whether the table has a declaration that an origin at this position did not know. */
  boolean isAlteredAfter(long table, int origin, long position) {
    return alteredAlone.contains(table) || declarations.isAfter(table, origin, position);
  }

  @Override
  public void close() throws SQLException {
    version.close();
    content.close();
  }
}
