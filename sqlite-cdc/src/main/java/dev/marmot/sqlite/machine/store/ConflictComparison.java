package dev.marmot.sqlite.machine.store;

import com.dynatrace.hash4j.hashing.Hashing;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.apply.merge.DeclaredReference;
import dev.marmot.sqlite.file.codec.ChangeSetCodec;
import dev.marmot.sqlite.file.db.LargeValues;
import dev.marmot.sqlite.file.db.ValueBytes;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/**
 * Compares an entry of the conflict log with the row that is in its place. It reads that row once.
 * Confined to the thread of its connection.
 */
final class ConflictComparison {
  private static final String FORCE =
      "; insert its values as a new row with SQL, or run `marmot conflicts restore` with --force";

  private final Connection connection;
  private final DatabaseSchema schema;
  private final Conflict entry;
  private final RowImage losing;
  private final Optional<RowImage> present;

  /** The folded names of the columns that a restore writes into a row that is there. */
  private final List<String> written;

  ConflictComparison(
      Connection connection, DatabaseSchema schema, Conflict entry, LargeValues large)
      throws SQLException {
    this.connection = connection;
    this.schema = schema;
    this.entry = entry;
    this.losing = entry.losing();
    this.present = LosingRows.present(connection, schema, losing, large);
    List<String> lost = LosingRows.lostColumns(entry);
    this.written =
        (lost.isEmpty() ? losing.shape().columns() : lost).stream().map(Sql::fold).toList();
  }

  Optional<RowImage> present() {
    return present;
  }

  /** A hash of the entry and of the values that a restore would replace. */
  String version() {
    List<RowImage> images =
        present.map(row -> List.of(losing, replacedPart(row))).orElse(List.of(losing));
    return HexFormat.of()
        .toHexDigits(Hashing.xxh3_64().hashBytesToLong(ChangeSetCodec.encode(images)));
  }

  private RowImage replacedPart(RowImage row) {
    List<String> kept =
        row.shape().columns().stream()
            .map(Sql::fold)
            .filter(column -> !losing.tombstone() && !written.contains(column))
            .toList();
    return new NamedRow(row)
        .with(kept, Collections.nCopies(kept.size(), SqliteValue.Null.NULL))
        .row();
  }

  /** Why a restore might give a row another parent, and what to do. */
  Optional<String> wrongParent() throws SQLException {
    if (entry.reason() == Reason.ORPHANED) {
      return Optional.of(
          "the row that it references has lost, and another row may have that key" + FORCE);
    }
    boolean otherRow =
        entry.reason() == Reason.INSERTED_TWICE || entry.reason() == Reason.RENUMBERED;
    return (otherRow ? children() : Optional.<String>empty())
        .map(
            it ->
                "another row has its key, and would pass its rows in "
                    + it
                    + " to this one"
                    + FORCE);
  }

  /** Why a restore would fail, have no effect, or remove other rows; and what to do. */
  Optional<String> obstacle() throws SQLException {
    Optional<String> found = obstacleOfReason();
    found = found.isPresent() ? found : wrongParent();
    if (found.isPresent()) {
      return found;
    }
    Optional<TableSchema> table = LosingRows.table(schema, losing);
    if (table.isEmpty()) {
      return Optional.of("its table is gone or has another key; write its values with SQL");
    }
    List<String> columns = table.get().columns();

    if (!ValueBytes.exist(losing)) {
      return Optional.of(
          "this node lacks a large value of the row; restore it on node " + entry.losingOrigin());
    }
    if (losing.tombstone()) {
      return present.isEmpty()
          ? Optional.of("the row is deleted already")
          : children()
              .map(it -> "rows in " + it + " reference the row; use `marmot conflicts restore`");
    }
    return columns.equals(losing.shape().columns())
            || (present.isPresent() && LosingRows.isPartial(table.get(), entry))
        ? obstacleOfValues()
        : Optional.of(
            "its table has other columns than the entry; "
                + (entry.reason() == Reason.DROPPED && present.isEmpty()
                    ? "run `marmot conflicts restore` with --set COLUMN=VALUE"
                    : "write its values with SQL"));
  }

  private Optional<String> obstacleOfReason() {
    return Optional.ofNullable(
        switch (entry.reason()) {
          case SCHEMA -> "it holds a schema change; make that change again with SQL";
          case RENUMBERED -> "the row was not lost, and has a new key";
          case EQUAL -> "both nodes wrote these values, so none was replaced";
          default -> null;
        });
  }

  private Optional<String> obstacleOfValues() throws SQLException {
    NamedRow wanted = new NamedRow(losing);
    NamedRow result =
        present.map(row -> new NamedRow(row).with(written, wanted.get(written))).orElse(wanted);
    if (present.filter(result.row()::sameContent).isPresent()) {
      return Optional.of("the row has these values already");
    }
    if (LosingRows.collides(connection, schema, result.row())) {
      return Optional.of(
          "another row has its UNIQUE value; "
              + (entry.reason() == Reason.DISPLACED
                  ? "run `marmot conflicts restore` with --under-winner or --set COLUMN=VALUE"
                  : "change that row first"));
    }
    for (DeclaredReference key : DeclaredReference.read(connection)) {
      List<SqliteValue> values = result.get(key.from());
      if (key.child().equals(Sql.fold(losing.table()))
          && (present.isEmpty() || !Collections.disjoint(key.from(), written))
          && schema.table(key.parent()).isPresent()
          && !values.contains(SqliteValue.Null.NULL)
          && !(key.parent().equals(key.child()) && values.equals(result.get(key.to())))
          && !key.hasParent(connection, values)) {
        return Optional.of(
            "the row that it references in " + key.parent() + " is gone; restore that row first");
      }
    }
    return Optional.empty();
  }

  private Optional<String> children() throws SQLException {
    return Optional.of(String.join(", ", LosingRows.referencing(connection, schema, losing)))
        .filter(tables -> !tables.isEmpty());
  }
}
