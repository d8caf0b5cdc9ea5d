package dev.marmot.sqlite.machine.store;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.install.InstallTransaction;
import dev.marmot.sqlite.apply.install.Restoration;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.file.bookkeeping.LaterWrites;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.DatabaseFileException;
import dev.marmot.sqlite.file.db.SqliteError;
import dev.marmot.sqlite.file.db.Waiting;
import dev.marmot.sqlite.migration.capture.FirstTables;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file that a store works on: the application's, or its {@link Placeholder} until the
 * application's is needed. Thread-safe; callers must not be in an apply transaction.
 */
final class CurrentFile implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(CurrentFile.class);
  private static final Duration LOCK_WAIT = Duration.ofMillis(250);

  private final StoreOptions options;
  private final OpenFile first;
  private final ReentrantLock moving = new ReentrantLock();
  private volatile OpenFile open;
  private volatile @Nullable Placeholder placeholder;
  private volatile Consumer<StoreSides> setUp = sides -> {};

  /**
   * @param placeholder null if {@code open} is the application's file
   */
  CurrentFile(OpenFile open, @Nullable Placeholder placeholder, StoreOptions options) {
    this.options = options;
    this.first = open;
    this.open = open;
    this.placeholder = placeholder;
  }

  OpenFile get() {
    return open;
  }

  boolean isPlaceholder() {
    return placeholder != null;
  }

  StoreSides sides() {
    return open.sides();
  }

  /** Sets something on later connections before their first use. */
  void whenMoving(Consumer<StoreSides> setting) {
    setUp = setUp.andThen(setting);
  }

  /** Begins an apply transaction; does not move. */
  ApplyTransaction begin() {
    return begin(ApplyTransaction::begin);
  }

  ApplyTransaction begin(Consumer<ApplyTransaction> begin) {
    while (true) {
      StoreSides sides = sides();
      ReplicaState before = sides.memory().state();
      ApplyTransaction transaction = new ApplyTransaction(sides.write(), before, sides::committed);
      sides.watch().run("begin the apply transaction", () -> begin.accept(transaction));
      if (sides.equals(sides())
          && before.equals(sides.memory().state())
          && sides.write().knowsSchema()) {
        return transaction;
      }
      transaction
          .close(); // the store moved, or the application changes the schema or dropped our tables
      sides().awaitSchema();
    }
  }

  void sendDocuments(boolean wanted) {
    whenMoving(sides -> sides.capture().sendDocuments(wanted));
    sides().capture().sendDocuments(wanted);
  }

  void beginBeforeImages() {
    Consumer<StoreSides> begin = sides -> sides.beforeImages().begin();
    whenMoving(begin);
    begin.accept(sides());
  }

  /** Keeps a value in the file. */
  void meta(String key, String value) {
    unmoved(
        () -> {
          sides().status().meta(key, value);
          sides().memory().meta(key, value);
          return true;
        });
  }

  void refuseWrites(Optional<String> message) {
    unmoved(
        () -> {
          sides()
              .watch()
              .run("set whether the application may write", () -> sides().refuseWrites(message));
          return true;
        });
  }

  /** Does something while the store stays on one file. */
  @CanIgnoreReturnValue
  <T> T unmoved(Supplier<T> action) {
    moving.lock();
    try {
      return action.get();
    } finally {
      moving.unlock();
    }
  }

  /**
   * Moves to the application's file if that has tables by now; waits until their migration is over.
   */
  void follow() {
    Placeholder from = placeholder;
    if (from != null
        && !first
            .sides()
            .watch()
            .use("read " + from.database(), new FirstTables(from.database())::isBlank)) {
      move();
    }
  }

  /** Moves to the application's file. */
  void move() {
    if (placeholder == null) {
      return;
    }
    unmoved(
        () -> {
          Placeholder from = placeholder;
          if (from != null) {
            first.sides().watch().run("open " + from.database(), () -> moveWhenUnlocked(from));
          }
          return true;
        });
  }

  /** The application may go on migrating at any step, which is no fault of this node. */
  private void moveWhenUnlocked(Placeholder from) throws SQLException, IOException {
    String what = "open " + from.database();
    while (placeholder != null) {
      try {
        moveFrom(from);
      } catch (SQLException e) {
        Waiting.orThrow(e, what);
      } catch (DatabaseFileException e) {
        if (!(e.getCause() instanceof SQLException cause && SqliteError.isBusy(cause))) {
          throw e;
        }
        Waiting.orThrow(cause, what);
      }
    }
  }

  private void moveFrom(Placeholder from) throws SQLException, IOException {
    new FirstTables(from.database()).awaitQuiet(options.steadyClock());
    // The placeholder's write lock keeps the applier out. It looks for a move when it gets the
    // lock.
    try (Connection locked = new DatabaseFile(from.file(), LOCK_WAIT).connect()) {
      Waiting.lock(locked, "create Marmot's tables");
      from.copyTables();
      OpenFile next = OpenFile.open(from.database(), options, () -> {});
      setUp.accept(next.sides());
      open = next;
      placeholder = null;
    }
    first.sides().retire();
    from.delete();
    log.atInfo().addKeyValue("file", from.database()).log("first tables found");
  }

  @Override
  public void close() throws SQLException {
    StoreSides last = sides();
    try (last) {
      if (!last.equals(first.sides())) {
        first.sides().close();
      }
    }
  }

  InstallTransaction install(SqliteSnapshot from) {
    if (!Placeholder.isBlank(from)) {
      move();
    }
    return unmoved(
        () ->
            sides()
                .watch()
                .use(
                    "install the snapshot",
                    () -> sides().install(from, get().staging(), options, this::begin)));
  }

  LaterWrites watchWrites() {
    move();
    sides().awaitSchema();
    return sides()
        .watch()
        .use("watch writes", () -> sides().write().watchWrites(sides().memory().state()));
  }

  Map<String, Long> restore(SqliteSnapshot copy, Restoration.Mode mode) {
    move();
    sides().awaitSchema();
    Restoration rows = new Restoration(sides().write(), options.excluded(), sides()::committed);
    return sides().watch().use("restore", () -> rows.run(copy, sides().memory().state(), mode));
  }
}
