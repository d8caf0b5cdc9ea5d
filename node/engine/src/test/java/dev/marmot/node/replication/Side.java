package dev.marmot.node.replication;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.replication.apply.Applier;
import dev.marmot.node.replication.apply.ApplierOptions;
import dev.marmot.node.replication.apply.HeldRetry;
import dev.marmot.node.replication.apply.RowRules;
import dev.marmot.node.replication.apply.WriterWindow;
import dev.marmot.node.replication.order.ChangeSet;
import dev.marmot.node.replication.order.ChangeSetId;
import dev.marmot.node.replication.order.ChunkIndex;
import dev.marmot.node.replication.order.ProtocolRules;
import dev.marmot.node.replication.origin.OriginOptions;
import dev.marmot.raft.OrderedLogs.Listener;
import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.CaptureLimits;
import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.LoggedConflict;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.StagedReplica;
import dev.marmot.sqlite.bookkeeping.StoreOptions;
import dev.marmot.sqlite.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.store.SqliteReplicaStore;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;

/** One node: an application, the store, the rules. Confined to the test's thread. */
public final class Side implements AutoCloseable {
  public static final CaptureLimits ALL = new CaptureLimits(1_000, 1 << 20);

  private final int node;
  private final Connection application;
  public final SqliteReplicaStore store;
  public final HeldRetry retry;
  private WriterWindow window = new WriterWindow(Integer.MAX_VALUE, List.of(), 0);
  private int windowKeys = Integer.MAX_VALUE;

  Side(int node, Connection application, SqliteReplicaStore store) {
    this.node = node;
    this.application = application;
    this.store = store;
    this.retry = new HeldRetry(store, () -> {});
  }

  /** Makes the file with the schema and opens it. */
  public static Side open(Path directory, int node, String... schema) throws SQLException {
    return open(directory, node, StoreOptions.defaults("n" + node), schema);
  }

  /** The same with other options. */
  static Side open(Path directory, int node, StoreOptions options, String... schema)
      throws SQLException {
    Path file = directory.resolve("n" + node + ".db");
    Connection application = DriverManager.getConnection("jdbc:sqlite:" + file);
    return new Side(node, application, open(file, options, application, schema));
  }

  private static SqliteReplicaStore open(
      Path file, StoreOptions options, Connection application, String... schema)
      throws SQLException {
    try (Statement statement = application.createStatement()) {
      for (String sql : schema) {
        statement.execute(sql);
      }
    }
    return SqliteReplicaStore.open(file, options);
  }

  public void run(String... statements) throws SQLException {
    try (Statement statement = application.createStatement()) {
      for (String sql : statements) {
        statement.execute(sql);
      }
    }
  }

  public String query(String sql) throws SQLException {
    List<String> rows = new ArrayList<>();
    try (Statement statement = application.createStatement();
        ResultSet found = statement.executeQuery(sql)) {
      while (found.next()) {
        List<String> cells = new ArrayList<>();
        for (int i = 1; i <= found.getMetaData().getColumnCount(); i++) {
          cells.add(String.valueOf(found.getString(i)));
        }
        rows.add(String.join("|", cells));
      }
    }
    return String.join(" ", rows);
  }

  public List<LoggedConflict> conflicts() {
    List<LoggedConflict> all = new ArrayList<>();
    store.kept().conflicts(0, all::add);
    return all;
  }

  public List<String> heldReasons() {
    List<String> reasons = new ArrayList<>();
    store.kept().held(0, row -> reasons.add(row.held().reason()));
    return reasons;
  }

  public CapturedChanges capture() {
    return store.capture(store.state().lastOf(node).maxSeq(), ALL).orElseThrow();
  }

  /** Captures, and applies at the same position here and there. */
  public void publish(Side other) {
    CapturedChanges changes = capture();
    apply(this, changes, rows -> rows);
    other.apply(this, changes, rows -> rows);
  }

  public void apply(Side origin, CapturedChanges changes, UnaryOperator<List<RowImage>> choice) {
    long number = changes.maxSeq();
    ChangeSet set =
        new ChangeSet(
            new ChangeSetId(origin.node, 1, number),
            changes.maxSeq(),
            changes.newest(),
            changes.file(),
            changes.base(),
            choice.apply(changes.rows()));
    long position = store.state().position() + 1;
    try (ApplyTransaction tx = store.begin()) {
      rules(tx).apply(set, position, 0);
      tx.last(
          origin.node,
          new LastApplied(1, number, changes.maxSeq(), changes.newest(), changes.file()));
      if (origin == this) {
        tx.trimChangeLog(changes.maxSeq());
      }
      long start = window.start();
      window.trim(position);
      if (window.start() != start) {
        tx.windowStart(window.start());
      }
      rules(tx).finish();
      tx.position(1, position);
      tx.commit();
    }
  }

  /** Takes a snapshot of another node, which has nothing that is not ordered. */
  public void install(Side donor) {
    Listener unused =
        new Replicator(node, store, new Epochs(), OriginOptions.DEFAULT, ApplierOptions.DEFAULT);
    Applier applier =
        new Applier(
            node,
            new LocalLogs(unused),
            store,
            new ChunkIndex(store::state, ProtocolRules.ALL),
            1_000,
            ProtocolRules.ALL,
            new Applier.Observer() {});
    try (StagedReplica staged = donor.store.stage()) {
      Path file = ((SqliteSnapshot) staged.seal()).path();
      assertThat(applier.install(store, SqliteSnapshot.open(file), false)).isTrue();
    }
    limitWindow(windowKeys);
  }

  /** Reads the writer window from the file, as a start does; it keeps so many keys from now on. */
  void limitWindow(int keys) {
    windowKeys = keys;
    window = new WriterWindow(keys, store.writers(), store.state().windowStart());
  }

  private RowRules rules(ApplyTransaction tx) {
    return new RowRules(tx, window, node, store.state().file(), ProtocolRules.ALL);
  }

  /** Tries held rows until there is nothing to do; says whether there was something. */
  public boolean step() {
    boolean any = false;
    while (retry.step((tx, held) -> rules(tx).retry(held), tx -> rules(tx).finish())) {
      any = true;
    }
    return any;
  }

  @Override
  public void close() throws SQLException {
    store.close();
    application.close();
  }
}
