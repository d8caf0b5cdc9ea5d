package dev.marmot.sqlite.apply.install;

import dev.marmot.sqlite.Held;
import dev.marmot.sqlite.KeyReference;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.RowMove;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.WriteResult;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.apply.PendingReferences;
import dev.marmot.sqlite.apply.ReplicaRow;
import dev.marmot.sqlite.apply.TableWriter;
import dev.marmot.sqlite.apply.WriteSide;
import dev.marmot.sqlite.apply.install.InstallTransaction.PendingKey;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.SqlConsumer;
import dev.marmot.sqlite.file.kept.HeldRows;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import dev.marmot.sqlite.schema.CanonicalKey;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import dev.marmot.sqlite.schema.TableSchema.KeyKind;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The rows of this node that are pending: they stay what they are, and what the snapshot has in
 * their place is hidden, parked or left out. Confined to the applier thread.
 */
final class PendingRows implements AutoCloseable {
  private final WriteSide side;
  private final ApplyTransaction transaction;
  private final Differences differences;

  /** Keys that pending rows have left, with their references. */
  private final List<RowImage> vacated = new ArrayList<>();

  private final Map<String, Boolean> fitting = new HashMap<>();

  // They are closed with the connection to the snapshot.
  private final Map<String, RowReader> readers = new HashMap<>();
  private @Nullable HeldRows rejected;

  private final Map<String, TableWriter> probes = new HashMap<>();

  /** By table, the keys that stay as they are although they are not pending. */
  private final Map<String, Map<RowKey, List<SqliteValue>>> kept = new HashMap<>();

  PendingRows(WriteSide side, ApplyTransaction transaction, Differences differences) {
    this.side = side;
    this.transaction = transaction;
    this.differences = differences;
  }

  boolean contain(RowKey key) throws SQLException {
    TableWriter table = side.tables().named(key.table());
    return table != null
        && side.pending().newestSeq(table.schema().id(), key.canonical()).isPresent();
  }

  void forEach(Consumer<PendingKey> visitor) throws SQLException {
    side.pending()
        .forEach(
            (id, canonical, seq) -> {
              TableWriter table = side.tables().withId(id);
              if (table != null) {
                RowKey key = new RowKey(table.schema().name(), canonical);

                boolean hidden = side.kept().hidden().get(key).isPresent();
                long hash = table.keys().keyHash(canonical);
                visitor.accept(new PendingKey(key, hash, hidden));
              }
            });
  }

  /**
   * Takes pending rows to the keys that they have in the snapshot. What the snapshot has under the
   * old ones comes with the others.
   */
  void follow(List<RowMove> moves, long covered) throws SQLException {
    PendingReferences references = new PendingReferences(side, moves);
    references.follow(unused -> {});
    for (RowMove move : moves) {
      follow(move, covered);
    }
    for (ApplyTransaction.NewKey row : references.followKeys(covered)) {
      transaction.row(row.from()).rekey(row.to());
      vacated.add(row.from());
    }
  }

  /**
   * Stores what the snapshot has under the keys that pending rows have left, unless it came with
   * the others.
   */
  void fillVacated() throws SQLException {
    for (RowImage left : vacated) {
      TableSchema schema = differences.snapshotTable(left.table());
      if (schema == null
          || transaction.row(left).stored().isPresent()
          || side.kept().parked().isDeferred(transaction.key(left))) {
        continue;
      }
      try (RowReader reader = new RowReader(differences.reading(), schema, side.largeValues())) {
        StoredRow found = reader.find(left.key());
        if (found != null) {

          store(transaction.row(found.image(schema.shape(), left.keyHash())));
        }
      }
    }
  }

  private void defer(ReplicaRow row) {
    transaction.merging().deferrals().defer(row, transaction.state().position() + 1);
  }

  private void store(ReplicaRow row) {
    if (!row.colliders().isEmpty()) {
      defer(row);
    } else if (row.write() instanceof WriteResult.Refused refused) {
      row.hold(0, refused.reason());
    }
  }

  /** Parks the snapshot's rows that hold a contested key. */
  void keepOutChildren(TableDifference difference, TableWriter table) throws SQLException {
    TableSchema theirs = difference.snapshot();
    List<String> key = RowReader.keyNames(theirs);
    for (TableSchema.Reference reference : theirs.references()) {
      Set<Long> contested = contested(reference.table());
      if (contested.isEmpty()) {
        continue;
      }
      String sql =
          Stream.concat(Stream.of(reference.column()), key.stream())
              .map(Sql::quote)
              .collect(
                  Collectors.joining(",", "SELECT ", " FROM main." + Sql.quote(theirs.name())));
      try (Query rows = new Query(differences.reading(), sql);
          RowReader reader = new RowReader(differences.reading(), theirs, side.largeValues())) {
        rows.forEach(
            row -> {
              OptionalLong held = KeyReference.keyIn(row.values(0, 1).get(0));
              StoredRow child =
                  held.isPresent() && contested.contains(held.getAsLong())
                      ? reader.find(row.values(1, key.size()))
                      : null;
              if (child != null) {
                keepOut(child, difference, table);
              }
            });
      }
    }
  }

  private Set<Long> contested(String name) throws SQLException {
    Set<Long> keys = new HashSet<>();
    TableWriter table = side.tables().named(name);
    for (long key :
        table == null || !side.kept().hidden().any()
            ? new long[0]
            : side.contested().chosen(table.schema())) {
      if (side.contested().contain(name, key)) {
        keys.add(key);
      }
    }
    return keys;
  }

  /** Whether a new row of this node has a key that the snapshot has no row for. */
  boolean isUncontested(RowKey key) throws SQLException {
    TableWriter table = side.tables().named(key.table());
    TableSchema theirs = differences.snapshotTable(key.table());
    if (table == null
        || theirs == null
        || table.schema().numbering() != TableSchema.Numbering.BLOCKS) {
      return false;
    }
    List<SqliteValue> values =
        side.changeLog()
            .keyAt(side.pending().newestSeq(table.schema().id(), key.canonical()).orElseThrow(), 1);
    return values.get(0) instanceof SqliteValue.Int rowid
        && side.contested().isChosen(key.table(), rowid.value())
        && reader(theirs).find(values) == null;
  }

  private void follow(RowMove move, long covered) throws SQLException {
    TableWriter table = side.tables().named(move.table());
    RowKey key = new RowKey(move.table(), CanonicalKey.ofRowid(move.from()));
    if (table == null || !hasNumber(table.schema()) || !contain(key)) {
      return;
    }
    PendingReferences.renumber(side, table, move.from(), move.to(), covered);
    for (TableDifference difference : differences.tables()) {
      if (difference.live().name().equals(table.schema().name())) {
        difference.noteMissing(move.from());
      }
    }
  }

  private static boolean hasNumber(TableSchema table) {
    return table.keyKind() == KeyKind.ROWID || table.keyKind() == KeyKind.ROWID_ALIAS;
  }

  /** A tombstone under the key. */
  RowImage keyOf(PendingKey pending) throws SQLException {
    TableSchema table = Objects.requireNonNull(side.tables().named(pending.key().table())).schema();
    long seq = side.pending().newestSeq(table.id(), pending.key().canonical()).orElseThrow();
    return new RowImage(
        table.shape(),
        side.changeLog().keyAt(seq, RowReader.keyArity(table)),
        List.of(),
        true,
        false,
        pending.keyHash());
  }

  /** Remembers what the snapshot has under the key. */
  void hide(PendingKey pending) throws SQLException {
    Optional<RowImage> there = inSnapshot(keyOf(pending));
    if (there.isPresent()) {
      side.kept().hidden().add(pending.key(), there.get());
    } else {
      side.kept().hidden().remove(pending.key());
    }
  }

  /** The row or a tombstone; empty if the snapshot has no table that fits. */
  Optional<RowImage> inSnapshot(RowImage key) throws SQLException {
    if (rejected == null) {
      rejected = differences.heldInSnapshot();
    }
    Optional<Held> held = rejected.get(key.table(), key.keyHash());
    TableSchema schema = fitting(key.table());
    if (held.isPresent() || schema == null) {
      return held.map(it -> it.image().content());
    }
    StoredRow row = reader(schema).find(key.key());
    return Optional.of(
        row == null
            ? new RowImage(schema.shape(), key.key(), List.of(), true, false, key.keyHash())
            : row.image(schema.shape(), key.keyHash()));
  }

  /** The snapshot's table, if it has the key of this file's. */
  private @Nullable TableSchema fitting(String name) throws SQLException {
    TableWriter table = side.tables().named(name);
    TableSchema schema = differences.snapshotTable(name);
    return table != null
            && schema != null
            && fitting.computeIfAbsent(name, it -> DifferenceSql.fits(table.schema(), schema))
        ? schema
        : null;
  }

  /** Tombstones of the snapshot's rows that have one of this row's UNIQUE values. */
  List<RowImage> colliders(RowImage row) throws SQLException {
    TableSchema schema = fitting(row.table());
    if (schema == null || schema.uniqueIndexes().isEmpty()) {
      return List.of();
    }
    TableWriter table = Objects.requireNonNull(side.tables().named(row.table()));
    return SnapshotRows.colliders(probe(schema), row).stream()
        .map(it -> table.image(it, table.keys().keyHash(table.keys().encode(it.key()))).keyOnly())
        .toList();
  }

  private TableWriter probe(TableSchema inSnapshot) throws SQLException {
    TableWriter probe = probes.get(inSnapshot.name());
    if (probe == null) {
      probe =
          new TableWriter(
              differences.reading(),
              inSnapshot,
              differences.encoding(),
              side.largeValues(),
              side.triggers());
      probes.put(inSnapshot.name(), probe);
    }
    return probe;
  }

  void keep(RowImage key) {
    kept.computeIfAbsent(key.table(), it -> new HashMap<>()).put(transaction.key(key), key.key());
  }

  @Override
  public void close() throws SQLException {
    for (TableWriter probe : probes.values()) {
      probe.close();
    }
  }

  private RowReader reader(TableSchema inSnapshot) {
    return readers.computeIfAbsent(
        inSnapshot.name(),
        name -> new RowReader(differences.reading(), inSnapshot, side.largeValues()));
  }

  /** What is not pending is not skipped and hides nothing. */
  void forgetOthers() throws SQLException {

    side.kept()
        .hidden()
        .forEach(
            hidden -> {
              RowKey key = transaction.key(hidden);
              if (!contain(key)) {
                side.kept().hidden().remove(key);
              }
            });
    side.kept()
        .skipped()
        .forEach(
            key -> {
              if (!contain(key)) {
                side.kept().skipped().remove(key);
              }
            });
  }

  /**
   * Takes the pending rows out of what is to be done with a table, and the snapshot's rows that
   * collide with them.
   */
  void keepOut(TableDifference difference, TableWriter table) throws SQLException {
    forEachKey(table, difference::forget);
    for (List<SqliteValue> key : kept.getOrDefault(table.schema().name(), Map.of()).values()) {
      difference.forget(key);
    }
    if (table.schema().uniqueIndexes().isEmpty()) {
      return;
    }
    try (RowReader mine = new RowReader(side.connection(), table.schema(), side.largeValues())) {
      TableWriter theirs = probe(difference.snapshot());
      forEachKey(
          table,
          key -> {
            StoredRow row = mine.find(key);
            if (row != null) {
              for (StoredRow collider : SnapshotRows.colliders(theirs, table.image(row, 0))) {
                keepOut(collider, difference, table);
              }
            }
          });
    }
  }

  private void forEachKey(TableWriter table, SqlConsumer<List<SqliteValue>> visitor)
      throws SQLException {
    int arity = RowReader.keyArity(table.schema());
    side.pending()
        .forEach(table.schema().id(), seq -> visitor.accept(side.changeLog().keyAt(seq, arity)));
  }

  private void keepOut(StoredRow collider, TableDifference difference, TableWriter table)
      throws SQLException {
    RowKey own = table.rowKey(collider.key());
    if (contain(own) || kept.getOrDefault(table.schema().name(), Map.of()).containsKey(own)) {
      return;
    }
    difference.remove(collider.key(), table);
    TableSchema schema = difference.snapshot();

    RowImage ordered = collider.image(schema.shape(), table.keys().keyHash(own.canonical()));
    transaction.forgetReadRows();
    defer(transaction.row(ordered));
  }
}
