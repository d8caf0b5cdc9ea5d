package dev.marmot.sqlite.machine.store;

import dev.marmot.sqlite.CaptureLimits;
import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.ReplicaState.LastApplied;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.Snapshot;
import dev.marmot.sqlite.WriteResult;
import dev.marmot.sqlite.apply.ApplyTarget;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.ReplicaRow;
import dev.marmot.sqlite.apply.install.InstallTransaction;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.codec.ChangeSetCodec;
import dev.marmot.sqlite.file.codec.Slicer;
import dev.marmot.sqlite.file.content.DatabaseDigest;
import dev.marmot.sqlite.file.keys.KeyOwner;
import dev.marmot.sqlite.schema.SchemaReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/** A file with an application and a store on it, for tests. Confined to one thread. */
public final class Replica implements AutoCloseable {
  public static final CaptureLimits ALL = new CaptureLimits(1_000_000, Long.MAX_VALUE);

  final Path file;
  final int node;
  final Connection application;
  public SqliteReplicaStore store;
  private long number;

  private Replica(Path file, int node, Connection application, SqliteReplicaStore store) {
    this.file = file;
    this.node = node;
    this.application = application;
    this.store = store;
  }

  public static Replica open(Path directory, int node, String... schema) throws SQLException {
    Path file = directory.resolve("node" + node + ".db");
    Connection application = DriverManager.getConnection("jdbc:sqlite:" + file);
    try (Statement statement = application.createStatement()) {
      statement.execute("PRAGMA synchronous=OFF"); // nothing can be lost yet
      for (String sql : schema) {
        statement.execute(sql);
      }
      statement.execute("PRAGMA user_version=1");
      statement.execute("PRAGMA synchronous=FULL");
    }
    return new Replica(
        file, node, application, SqliteReplicaStore.open(file, StoreOptions.defaults("n" + node)));
  }

  public int node() {
    return node;
  }

  /** The application's connection. */
  public Connection application() {
    return application;
  }

  /** Content hashes of the tables that a connection sees, of this replica or another file. */
  public Map<String, String> digests(Connection connection) throws SQLException {
    return DatabaseDigest.of(connection, new SchemaReader().read(connection));
  }

  /** What the store tells the operator. */
  public List<String> warnings() {
    return store.warnings();
  }

  /** From now on SQLite chooses keys of this node, one of several members. */
  public Replica reserveKeys(int... members) {
    return reserveKeys(new KeyOwner(node, Set.of()), members);
  }

  /**
   * The same in a cluster that has founders.
   *
   * @param known who has been heard of already
   */
  Replica reserveKeys(KeyOwner owner, int... known) {
    reopen(StoreOptions.defaults("n" + node).withKeysOf(owner));
    try (ApplyTransaction transaction = store.begin()) {
      for (int member : known) {
        transaction.minEpoch(member, 1);
      }
      transaction.commit();
    }
    return this;
  }

  public void reopen() {
    reopen(StoreOptions.defaults("n" + node));
  }

  void reopen(StoreOptions options) {
    store.close();
    store = SqliteReplicaStore.open(file, options);
  }

  public Replica run(String... statements) throws SQLException {
    try (Statement statement = application.createStatement()) {
      for (String sql : statements) {
        statement.execute(sql);
      }
    }
    return this;
  }

  public String query(String sql) throws SQLException {
    try (Statement statement = application.createStatement();
        ResultSet rows = statement.executeQuery(sql)) {
      StringBuilder out = new StringBuilder();
      while (rows.next()) {
        for (int i = 1; i <= rows.getMetaData().getColumnCount(); i++) {
          out.append(i > 1 ? "|" : "").append(rows.getString(i));
        }
        out.append('\n');
      }
      return out.toString().strip();
    }
  }

  public Optional<CapturedChanges> capture() {
    return store.capture(store.state().newestOwnSeq(), ALL);
  }

  /** Captures and applies here and on the others, through the codec. */
  public void publish(Replica... others) {
    Optional<CapturedChanges> captured = capture();
    if (captured.isEmpty()) {
      return;
    }
    number++;
    CapturedChanges changes = throughCodec(captured.get());
    apply(changes, this);
    for (Replica other : others) {
      other.apply(changes, this);
    }
  }

  static CapturedChanges throughCodec(CapturedChanges changes) {
    List<RowImage> rows = new ArrayList<>();
    for (List<RowImage> piece : Slicer.slice(changes.rows())) {
      rows.addAll(ChangeSetCodec.decode(ChangeSetCodec.encode(piece)));
    }
    return new CapturedChanges(
        rows,
        changes.maxSeq(),
        changes.newest(),
        changes.base(),
        changes.schemaVersion(),
        changes.file(),
        changes.complete());
  }

  /** The simplest apply: a pending key keeps its row, whoever collides is displaced. */
  void apply(CapturedChanges changes, Replica origin) {
    try (ApplyTransaction transaction = store.begin()) {
      apply(transaction, changes, origin);
      transaction.position(1, store.state().position() + 1);
      transaction.commit();
    }
  }

  void apply(ApplyTransaction transaction, CapturedChanges changes, Replica origin) {
    boolean own = origin == this;
    List<ReplicaRow> writes = new ArrayList<>();
    for (RowImage image : changes.rows()) {
      ReplicaRow row = transaction.row(image);
      OptionalLong pending = row.pending();
      if (own && pending.isPresent() && pending.getAsLong() <= changes.maxSeq()) {
        row.settle();
        pending = OptionalLong.empty();
      }
      if (pending.isEmpty()) {
        writes.add(row);
      }
    }
    for (ReplicaRow row : writes) {
      if (row.image().tombstone()) {
        row.delete();
      } else if (row.hasUniqueIndexes()) {
        row.vacate();
      }
    }
    for (ReplicaRow row : writes) {
      boolean same = row.stored().map(stored -> stored.sameContent(row.image())).orElse(false);
      if (!row.image().tombstone() && !same) {
        row.colliders().forEach(ReplicaRow::delete);
        if (row.write() instanceof WriteResult.Refused refused) {
          row.hold(origin.node, refused.reason());
        }
      }
    }
    transaction.last(
        origin.node,
        new LastApplied(1, origin.number, changes.maxSeq(), changes.newest(), changes.file()));
    if (own) {
      transaction.trimChangeLog(changes.maxSeq());
    }
  }

  static List<RowImage> deferred(ApplyTransaction transaction) {
    return transaction.merging().deferrals().keys();
  }

  static void defer(ApplyTransaction transaction, RowImage image, long position) {
    transaction.merging().deferrals().defer(transaction.row(image), position);
  }

  /** Applies a change set of this node to a copy that this node staged. */
  void applyTo(ApplyTarget copy, CapturedChanges changes) {
    try (ApplyTransaction transaction = copy.begin()) {
      number++;
      new Replica(file, 0, application, store).apply(transaction, changes, this);
      transaction.position(1, copy.state().position() + 1);
      transaction.commit();
    }
    number--;
  }

  /** Installs as the protocol does, but decides nothing about pending keys. */
  InstallTransaction install(Snapshot snapshot) {
    InstallTransaction transaction = store.install(snapshot);
    ReplicaState theirs = snapshot.state();
    LastApplied mine = theirs.lastOf(node);
    if (mine.file() == store.state().file()) {
      transaction.trimChangeLog(mine.maxSeq());
    }
    transaction.replaceRows();
    transaction.uniteConflicts();
    theirs.last().forEach(transaction::last);
    theirs.minEpoch().forEach(transaction::minEpoch);
    transaction.replaceWriters();
    transaction.position(theirs.term(), theirs.position());
    return transaction;
  }

  static void copy(Path from, Path to) throws java.io.IOException {
    Files.copy(from, to);
  }

  @Override
  public void close() throws SQLException {
    store.close();
    application.close();
  }
}
