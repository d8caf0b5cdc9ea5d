package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.KeyReference;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.apply.Constraints.OnDelete;
import dev.marmot.sqlite.apply.Constraints.Remedy;
import dev.marmot.sqlite.apply.DeclaredForeignKeys.Declared;
import dev.marmot.sqlite.capture.patch.MergePolicy;
import dev.marmot.sqlite.capture.patch.PolicyRule;
import dev.marmot.sqlite.file.db.SqliteError;
import dev.marmot.sqlite.file.db.ValueBytes;
import dev.marmot.sqlite.file.scratch.Scratch;
import dev.marmot.sqlite.file.table.RowReader;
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

/** One foreign key. Its values are in the order of the parent's columns. */
public record Reference(ApplyTransaction tx, RowContext in, Declared key)
    implements Scratch.Shared {
  private <T> T read(OpenTransaction.Source<T> source) {
    return in.open().get("check foreign keys", source);
  }

  private DeclaredForeignKeys keys() throws SQLException {
    return in.side().merging().foreignKeys();
  }

  public String childTable() {
    return key.child().name();
  }

  public String parentTable() {
    return key.parent().name();
  }

  /** Where it is in the child's key followed by its values. */
  public List<Integer> places() {
    return key.from();
  }

  /** The same in the parent. */
  public List<Integer> parentPlaces() {
    return key.to();
  }

  public boolean cascadesUpdates() {
    return key.cascadesUpdates();
  }

  /** Empty for a tombstone, and if a value is NULL. */
  public Optional<List<SqliteValue>> of(RowImage child) {
    return at(key.from(), child, key.child());
  }

  /** The values by which a row is referenced; empty as for {@link #of}. */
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
    List<SqliteValue> found =
        places.stream().map(i -> i < keys ? row.key().get(i) : row.values().get(i - keys)).toList();
    // A key has its bytes with it, so a reference to one must, too.
    return Optional.of(ValueBytes.inMemory(found, RowReader.MOST_KEY_BYTES))
        .filter(values -> !values.contains(SqliteValue.Null.NULL));
  }

  /** A tombstone of the row that the values name; empty unless they are its primary key. */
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

  /** The key of the stored row that the values name, as a tombstone. */
  public Optional<RowImage> parent(List<SqliteValue> values) {
    return read(() -> keys().parent(key, values)).map(found -> tombstone(key.parent(), found));
  }

  /** The stored rows that have one of these references. */
  public List<RowImage> children(List<List<SqliteValue>> values) {
    List<RowImage> rows = tx.merging().scratch().rows();
    childKeys("main", values).forEach(child -> tx.row(child).stored().ifPresent(rows::add));
    return rows;
  }

  /** During an installation, the keys of the snapshot's rows that have one of them. */
  public List<RowImage> childrenInSnapshot(List<List<SqliteValue>> values) {
    return read(() -> keys().existsIn(Sql.SNAPSHOT, key))
        ? tx.merging().scratch().list(childKeys(Sql.SNAPSHOT, values))
        : List.of();
  }

  private Stream<RowImage> childKeys(String database, List<List<SqliteValue>> values) {
    List<List<SqliteValue>> children = tx.merging().scratch().list();
    in.open()
        .run("check foreign keys", () -> keys().children(database, key, values, children::add));
    return children.stream()
        .filter(found -> !found.contains(SqliteValue.Null.NULL))
        .map(found -> tombstone(key.child(), found));
  }

  /** Whether a child keeps its parent from being deleted. */
  public boolean restricts() {
    MergePolicy policy = in.side().merging().policy();
    return (key.onDelete().equals("RESTRICT") || key.onDelete().equals("NO ACTION"))
        && !policy.says(PolicyRule.Kind.CASCADE, childTable())
        && !policy.says(PolicyRule.Kind.REPORT, childTable())
        && !policy.isDisposable(childTable());
  }

  /** What becomes of a child whose parent is deleted. */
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

  /** Whether the values name this version of a row. */
  public boolean names(List<SqliteValue> values, RowImage parent) {
    return !parent.tombstone()
        && parentKey(values)
            .map(key -> key.keyHash() == parent.keyHash())
            .orElseGet(() -> to(parent).filter(values::equals).isPresent());
  }
}
