package dev.marmot.sqlite.migration.apply;

import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.Checkpoints;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.file.ddl.state.Header;
import dev.marmot.sqlite.file.ddl.state.KnownFile;
import dev.marmot.sqlite.file.ddl.state.SchemaGate;
import dev.marmot.sqlite.file.ddl.state.SchemaMemory;
import dev.marmot.sqlite.file.triggers.Hooks;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * Gives a file the schema changes of other nodes (docs/internals/schema.md#applying). Confined to
 * the applier's thread, except for {@link #progress}.
 */
public final class SchemaApplier {
  private static final Duration UNLIMITED = Duration.ofDays(365);

  final Connection connection;
  final Hooks hooks;
  final StoreOptions options;
  final SchemaGate gate;
  final ReportingWriter writer;
  private volatile boolean writesRefused;

  /**
   * @param connection through which rows are applied; it stays the caller's
   */
  public SchemaApplier(Connection connection, Hooks hooks, StoreOptions options, SchemaGate gate)
      throws SQLException {
    Statements.trustRows(connection);
    this.connection = connection;
    this.hooks = hooks;
    this.options = options;
    this.gate = gate;
    this.writer =
        new ReportingWriter(this::writeOwnTables, Checkpoints.of(connection, gate::movePin));
  }

  /** For a copy that no application uses. */
  public static SchemaApplier ofCopy(Connection connection, Hooks hooks, StoreOptions options)
      throws SQLException {
    return new SchemaApplier(connection, hooks, options, new PrivateCopy(connection));
  }

  boolean isCopy() {
    return gate instanceof PrivateCopy;
  }

  /** Nothing happens until the result is used. */
  public SchemaTransaction to(SchemaTarget target) {
    return new SchemaTransaction(this, target);
  }

  /** Removes replaced tables, and prepared ones that a failure has left. */
  public void clean() throws SQLException {
    try {
      Preparation.clean(connection, writer, longestLock());
    } finally {
      writer.end();
    }
  }

  /** How long a schema change may keep the application from writing. */
  public Duration longestLock() {
    return isCopy() ? UNLIMITED : options.schema().orElseThrow().longestLock();
  }

  /** Whether the triggers of a standby refuse the application's writes. */
  public void writesRefused(boolean refused) {
    writesRefused = refused;
  }

  /** Excluded tables stay writable on a standby. */
  boolean isWritable() {
    return !writesRefused || !options.excluded().isEmpty();
  }

  /** Progress of a long conversion; empty when there is none. Thread-safe. */
  public String progress() {
    return writer.now();
  }

  /** Creates or removes tables of Marmot's own: the application's schema stays the known one. */
  public <T> T writeOwnTables(String what, Waiting.Action<T> action) throws SQLException {
    return write(what, action, UnaryOperator.identity());
  }

  /** The file's schema stays, until a snapshot replaces it; its unsent changes are never sent. */
  public void forgetPending() throws SQLException {
    while (!gate.known().pending().isEmpty()) {
      gate.awaitSettled();
      var unused = write("roll back a schema change", () -> true, known -> known.with(List.of()));
    }
  }

  private <T> T write(String what, Waiting.Action<T> action, UnaryOperator<KnownFile> change)
      throws SQLException {
    gate.lock();
    try {
      boolean[] asKnown = {false};
      T result =
          Waiting.immediately(
              connection,
              what,
              () -> {
                KnownFile before = gate.known();
                asKnown[0] = Header.read(connection).equals(before.header());
                T made = action.run();
                if (asKnown[0]) {
                  KnownFile after = change.apply(before).with(Header.read(connection));
                  SchemaMemory.save(connection, after);
                  gate.expect(after, connection);
                }
                return made;
              });
      // Otherwise the capture of the application's change still needs the read snapshot.
      if (asKnown[0]) {
        gate.committed();
      }
      return result;
    } finally {
      gate.unlock();
    }
  }
}
