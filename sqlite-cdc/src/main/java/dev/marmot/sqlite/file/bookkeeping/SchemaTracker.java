package dev.marmot.sqlite.file.bookkeeping;

import dev.marmot.sqlite.file.db.OwnTable;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.document.HashTable;
import dev.marmot.sqlite.file.table.TableSet;
import dev.marmot.sqlite.file.triggers.Hooks;
import dev.marmot.sqlite.file.triggers.Hooks.Installed;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one connection's view of the schema, and the file's hooks, in step with the file. Confined
 * to the thread of the connection; the connections of a store each have one.
 *
 * @param <T> what the connection does with a table
 */
public final class SchemaTracker<T extends AutoCloseable> implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(SchemaTracker.class);
  private static final int MOST_NAMED = 50;

  /**
   * As the known schema's cookie: the application's tables are older than Marmot's, and are
   * captured as a migration. No file has this cookie.
   */
  public static final long NEVER_SEEN = -(1L << 40);

  private final Connection connection;
  private final Hooks hooks;
  private final BookkeepingMemory memory;
  private final TableSet.Maker<T> maker;
  private final Query cookie;
  private final Optional<KnownIdentities> identities;
  private TableSet<T> tables;
  private ChangeLog changeLog;
  private boolean undone;

  private SchemaTracker(
      Connection connection,
      Hooks hooks,
      BookkeepingMemory memory,
      TableSet.Maker<T> maker,
      boolean replicating,
      boolean schemaReplicates)
      throws SQLException {
    this.memory = memory;
    this.connection = connection;
    this.hooks = hooks;
    this.maker = maker;
    this.cookie = new Query(connection, "PRAGMA main.schema_version");
    this.identities =
        schemaReplicates ? Optional.of(new KnownIdentities(connection)) : Optional.empty();
    Installed installed =
        identities.isPresent() && identities.get().knows(NEVER_SEEN)
            ? hooks.read(connection)
            : install(connection, hooks, replicating, 0, this::keepKnown);
    this.tables = tables(installed);
    this.changeLog = ChangeLog.open(connection, installed.schema());
  }

  /** At a start, no read snapshot could show that Marmot's own new triggers were no migration. */
  private void keepKnown(long before, long after) throws SQLException {
    if (OwnTable.SCHEMA.exists(connection)) {
      Statements.execute(
          connection,
          "UPDATE main.__marmot_schema SET cookie=" + after + " WHERE cookie=" + before);
    }
  }

  private TableSet<T> tables(Installed installed) throws SQLException {
    DatabaseSchema schema = installed.schema();
    return new TableSet<>(
        connection, identities.isPresent() ? identities.get().tell(schema) : schema, maker);
  }

  /**
   * Installs the hooks where they are missing. Outside a transaction.
   *
   * @param schemaReplicates whether somebody keeps in the file what is known of its schema
   */
  public static <T extends AutoCloseable> SchemaTracker<T> open(
      Connection connection,
      Hooks hooks,
      BookkeepingMemory memory,
      TableSet.Maker<T> maker,
      boolean replicating,
      boolean schemaReplicates)
      throws SQLException {
    return new SchemaTracker<>(connection, hooks, memory, maker, replicating, schemaReplicates);
  }

  /** Whether the schema is still the one of {@link #tables}: asked inside a transaction. */
  public boolean current() throws SQLException {
    long version = schemaVersion();
    return !undone
        && cookie() == version
        && (identities.isEmpty() || identities.get().current(version));
  }

  /**
   * Whether rows may be read and written under this schema: asked inside a transaction in which
   * {@link #current} holds. While the application changes it, some tables may be half filled.
   */
  public boolean isKnown() {
    return identities.isEmpty() || identities.get().schema().isPresent();
  }

  /** The known schema; empty where schema changes do not replicate. */
  public Optional<FileSchema> known() {
    return identities.flatMap(KnownIdentities::schema);
  }

  /** The same without the changes that are not ordered yet, as long as it is known. */
  public FileSchema ordered() {
    return identities.map(KnownIdentities::ordered).orElse(FileSchema.EMPTY);
  }

  /** The same for its declaration. */
  public boolean isAlteredAfter(TableSchema table, int origin, long position) {
    return identities.isPresent()
        && identities.get().isAlteredAfter(table.identity(), origin, position);
  }

  /** Whether a change of this file that is not ordered yet converts values of the table. */
  public boolean convertsAlone(TableSchema table) {
    return identities.isPresent()
        && !identities.get().convertedAlone().isEmpty()
        && identities.get().convertedAlone().contains(table.identity());
  }

  /** Version of the schema that the file has now. */
  public long cookie() throws SQLException {
    return cookie.number(-1);
  }

  public long schemaVersion() {
    return tables.schema().version();
  }

  /** Another object after each reading of the schema, which equal schemas need not be. */
  public TableSet<T> tables() {
    return tables;
  }

  public ChangeLog changeLog() {
    return changeLog;
  }

  /** Reads the schema again and completes our tables and the hooks. Outside a transaction. */
  public void refresh(long seqFloor) throws SQLException {
    memory.restore(connection, schemaVersion());
    if (identities.isPresent()
        && OwnTable.CHANGE_LOG.exists(connection)
        && !identities.get().knows(cookie())) {
      // The application is migrating. Capture installs the triggers when that disturbs nobody.
      use(hooks.read(connection));
      return;
    }
    long floor = Math.max(seqFloor, memory.seqFloor());
    use(install(connection, hooks, true, floor, (before, after) -> {}));
    if (identities.isEmpty()) {
      HashTable.forgetOthers(connection, tables.schema());
    }
  }

  /**
   * Reads the schema that the open transaction of this connection has just made, with its hooks.
   */
  public void reread() throws SQLException {
    use(hooks.read(connection));
  }

  /**
   * That transaction was rolled back; the application may reach its version with another schema.
   */
  public void undone() {
    undone = true;
  }

  private void use(Installed installed) throws SQLException {
    tables.close();
    changeLog.close();
    tables = tables(installed);
    changeLog = ChangeLog.open(connection, installed.schema());
    undone = false;
  }

  private static Installed install(
      Connection connection, Hooks hooks, boolean replicating, long seqFloor, Hooks.Renewal renewal)
      throws SQLException {
    while (true) {
      try {
        Installed installed = hooks.install(connection, replicating, seqFloor, renewal);
        if (HashTable.isMissing(connection, installed.schema())) {
          HashTable.create(connection);
          installed = hooks.read(connection);
        }
        if (installed.changed()) {
          log.atInfo()
              .addKeyValue("tables", installed.hooked().size())
              .addKeyValue("hooked", installed.hooked().stream().limit(MOST_NAMED).toList())
              .addKeyValue("unhooked", installed.unhooked())
              .addKeyValue("loggedRows", installed.loggedRows())
              .log("triggers installed");
        }
        return installed;
      } catch (SQLException e) {
        Waiting.orThrow(e, "install the triggers");
      }
    }
  }

  @Override
  public void close() throws SQLException {
    tables.close();
    changeLog.close();
    cookie.close();
    if (identities.isPresent()) {
      identities.get().close();
    }
  }
}
