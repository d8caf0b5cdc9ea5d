package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.Constraints;
import dev.marmot.sqlite.Constraints.OnDelete;
import dev.marmot.sqlite.Constraints.Remedy;
import dev.marmot.sqlite.KeyReference;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.apply.DeclaredForeignKeys.Declared;
import dev.marmot.sqlite.db.SqliteError;
import dev.marmot.sqlite.patch.PolicyRule;
import dev.marmot.sqlite.schema.CanonicalKey;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.SQLException;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;

/** One foreign key of the write connection's file. Confined to one apply transaction. */
record SqliteReference(SqliteTransaction tx, RowContext in, Declared key)
    implements Constraints.Reference {
  private <T> T read(OpenTransaction.Source<T> source) {
    return in.open().get("check foreign keys", source);
  }

  private DeclaredForeignKeys keys() throws SQLException {
    return in.side().merging().foreignKeys();
  }

  @Override
  public String parentTable() {
    return key.parent().name();
  }

  @Override
  public List<Integer> places() {
    return key.from();
  }

  @Override
  public List<Integer> parentPlaces() {
    return key.to();
  }

  @Override
  public boolean cascadesUpdates() {
    return key.cascadesUpdates();
  }

  @Override
  public Optional<List<SqliteValue>> of(RowImage child) {
    return at(key.from(), child, key.child());
  }

  @Override
  public Optional<List<SqliteValue>> to(RowImage parent) {
    return at(key.to(), parent, key.parent());
  }

  private static Optional<List<SqliteValue>> at(
      List<Integer> places, RowImage row, TableSchema table) {
    int keys = row.key().size();
    if (row.tombstone()
        || row.values().size() < row.shape().columns().size()
        || (!row.shape().columns().equals(table.columns()) && Collections.max(places) >= keys)) {
      return Optional.empty();
    }
    return Optional.of(
            places.stream()
                .map(i -> i < keys ? row.key().get(i) : row.values().get(i - keys))
                .toList())
        .filter(values -> !values.contains(SqliteValue.Null.NULL));
  }

  @Override
  public Optional<RowImage> parentKey(List<SqliteValue> values) {
    if (!key.toPrimaryKey()) {
      return Optional.empty();
    }
    OptionalLong rowid =
        key.parent().keyKind() == TableSchema.KeyKind.ROWID_ALIAS
            ? KeyReference.keyIn(values.get(0))
            : OptionalLong.empty();
    return Optional.of(
        tombstone(
            key.parent(),
            rowid.isPresent() ? List.of(new SqliteValue.Int(rowid.getAsLong())) : values));
  }

  private RowImage tombstone(TableSchema table, List<SqliteValue> values) {
    CanonicalKey keys =
        read(() -> Objects.requireNonNull(in.side().tables().named(table.name())).keys());
    return new RowImage(
        table.shape(), values, List.of(), true, false, keys.keyHash(keys.encode(values)));
  }

  @Override
  public Optional<RowImage> parent(List<SqliteValue> values) {
    return read(() -> keys().parent(key, values)).map(found -> tombstone(key.parent(), found));
  }

  @Override
  public List<RowImage> children(List<List<SqliteValue>> values) {
    return childKeys("main", values).flatMap(child -> tx.row(child).stored().stream()).toList();
  }

  @Override
  public List<RowImage> childrenInSnapshot(List<List<SqliteValue>> values) {
    return read(() -> keys().existsIn(Sql.SNAPSHOT, key))
        ? childKeys(Sql.SNAPSHOT, values).toList()
        : List.of();
  }

  private Stream<RowImage> childKeys(String database, List<List<SqliteValue>> values) {
    return read(() -> keys().children(database, key, values)).stream()
        .filter(found -> !found.contains(SqliteValue.Null.NULL))
        .map(found -> tombstone(key.child(), found));
  }

  @Override
  public OnDelete onDelete() {
    List<SqliteValue> nulls =
        Collections.nCopies(key.nullable() ? key.from().size() : 0, SqliteValue.Null.NULL);
    if (in.side().merging().policy().says(PolicyRule.Kind.REPORT, key.child().name())) {
      return new OnDelete(Remedy.REPORT, nulls);
    }
    if (key.onDelete().equals("SET DEFAULT")) {
      List<SqliteValue> defaults = read(this::defaults);
      if (!defaults.isEmpty() && parent(defaults).isPresent()) {
        return new OnDelete(Remedy.REPLACE, defaults);
      }
    }
    if (key.onDelete().equals("CASCADE") || !key.nullable()) {
      return new OnDelete(Remedy.DELETE, nulls);
    }
    return new OnDelete(key.onDelete().equals("SET NULL") ? Remedy.REPLACE : Remedy.CLEAR, nulls);
  }

  private List<SqliteValue> defaults() throws SQLException {
    try {
      return keys().defaults(key);
    } catch (SQLException e) {
      if (!SqliteError.isStatementFault(e)) {
        throw e;
      }
      return List.of(); // it calls a function of the application; the reference is cleared instead
    }
  }
}
