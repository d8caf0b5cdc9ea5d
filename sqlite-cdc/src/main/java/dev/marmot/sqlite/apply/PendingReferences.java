package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.KeyReference;
import dev.marmot.sqlite.KeyReference.NewKeys;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.RowMove;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.file.bookkeeping.ChangeLog;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.schema.CanonicalKey;
import dev.marmot.sqlite.schema.ForeignKeys;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * Rows that wait to be sent, and hold the key of a row of this node that got another one: they
 * follow it. What is not pending is what the order log says, and so is right already. Confined to
 * the applier thread.
 */
public final class PendingReferences {
  private final WriteSide side;
  private final Map<String, Map<Long, Long>> moved = new HashMap<>();
  private final NewKeys newKeys =
      (table, key) -> {
        Long now = moved.getOrDefault(Sql.fold(table), Map.of()).get(key);
        return now == null ? OptionalLong.empty() : OptionalLong.of(now);
      };

  public PendingReferences(WriteSide side, List<RowMove> moves) {
    this.side = side;
    for (RowMove move : moves) {
      moved
          .computeIfAbsent(Sql.fold(move.table()), table -> new HashMap<>())
          .put(move.from(), move.to());
    }
  }

  /**
   * Changes the rows.
   *
   * @param changing told of each before
   */
  public void follow(Consumer<RowKey> changing) throws SQLException {
    for (TableSchema schema : side.tables().schema().tables().values()) {
      TableWriter table = isConcerned(schema) ? side.tables().named(schema.name()) : null;
      if (table != null && !table.references().names().isEmpty()) {
        List<KeyReference> references = table.references().in(schema.shape());
        UnaryOperator<RowImage> change =
            image -> image.converted(values -> KeyReference.follow(values, references, newKeys));
        for (List<SqliteValue> key : pending(schema)) {
          long hash = keyOnly(table, key).keyHash();
          side.merging().renumber(hash, hash, change); // a version in flight may hold the old key
          follow(table, key, changing);
        }
      }
    }
    followLocally();
  }

  /** Tables that do not replicate have only seen this node's row under the old key. */
  private void followLocally() throws SQLException {
    for (ForeignKeys.LocalReference local :
        moved.isEmpty()
            ? List.<ForeignKeys.LocalReference>of()
            : ForeignKeys.local(side.connection(), side.tables().schema())) {
      Map<Long, Long> keys = moved.get(Sql.fold(local.parent()));
      if (keys != null) {
        side.triggers().suspend(local.table(), local.triggers());
        try (Query update =
            new Query(
                side.connection(),
                "UPDATE main.%s SET %2$s=?2 WHERE %2$s=?1"
                    .formatted(Sql.quote(local.table()), Sql.quote(local.column())))) {
          for (Map.Entry<Long, Long> key : keys.entrySet()) {
            update.bind(1, key.getKey()).bind(2, key.getValue()).update();
          }
        }
      }
    }
  }

  /**
   * The pending rows whose own key holds a key that changed, each to be given to {@link #rekey}.
   * The change log names them by their new keys already.
   *
   * @param covered the log is not read any more up to this row
   */
  public List<ApplyTransaction.NewKey> followKeys(long covered) throws SQLException {
    List<ApplyTransaction.NewKey> rows = new ArrayList<>();
    for (TableSchema schema : side.tables().schema().tables().values()) {
      TableWriter table = isConcerned(schema) ? side.tables().named(schema.name()) : null;
      if (table != null && table.references().anyInKey()) {
        rows.addAll(followKeys(table, covered));
      }
    }
    return rows;
  }

  private Collection<ApplyTransaction.NewKey> followKeys(TableWriter table, long covered)
      throws SQLException {
    TableSchema schema = table.schema();
    List<KeyReference> references = table.references().in(schema.shape());
    Map<RowKey, ApplyTransaction.NewKey> rows = new LinkedHashMap<>();
    Map<Long, List<SqliteValue>> logged = new HashMap<>();
    side.changeLog()
        .tail(
            side.contested().applied(),
            (seq, id, row) -> {
              List<SqliteValue> from =
                  id == schema.id()
                      ? side.changeLog().key(row, RowReader.keyArity(schema))
                      : List.of();
              List<SqliteValue> to = KeyReference.followInKey(from, references, newKeys);
              RowKey old =
                  to.equals(from) || from.contains(SqliteValue.Null.NULL)
                      ? null
                      : table.rowKey(from);
              if (old != null && side.pending().newestSeq(id, old.canonical()).isPresent()) {
                if (rows.put(
                            old,
                            new ApplyTransaction.NewKey(keyOnly(table, from), keyOnly(table, to)))
                        == null
                    && !ChangeLog.cause(row).inserted()) {
                  repair(table, from);
                }
                if (seq > covered) {
                  logged.put(seq, to);
                }
              }
              return true;
            });
    ChangeLog.rekey(side.connection(), logged, RowReader.keyArity(schema));
    return rows.values();
  }

  /**
   * The application has changed a row that was there. Unless the order log's version is known here,
   * all nodes lose it.
   */
  private void repair(TableWriter table, List<SqliteValue> key) throws SQLException {
    RowKey old = table.rowKey(key);
    if (side.kept().hidden().get(old).isEmpty()) {
      side.again().resend(table.schema(), key);
    }
  }

  private static RowImage keyOnly(TableWriter table, List<SqliteValue> key) {
    return new RowImage(
        table.schema().shape(),
        key,
        List.of(),
        true,
        false,
        table.keys().keyHash(table.rowKey(key).canonical()));
  }

  /** Gives a pending row another key. */
  public static void rekey(
      WriteSide side, TableWriter table, List<SqliteValue> from, List<SqliteValue> to)
      throws SQLException {
    side.triggers().suspend(table.schema());
    long hash = keyOnly(table, to).keyHash();
    side.merging().renumber(keyOnly(table, from).keyHash(), hash, image -> image.under(to, hash));
    table.move(from, to);
    byte[] old = table.rowKey(from).canonical();
    byte[] now = table.rowKey(to).canonical();
    side.pending().move(table.schema().id(), old, now);
  }

  private boolean isConcerned(TableSchema table) {
    return table.references().stream().anyMatch(one -> moved.containsKey(Sql.fold(one.table())));
  }

  private List<List<SqliteValue>> pending(TableSchema schema) throws SQLException {
    int arity = RowReader.keyArity(schema);
    List<List<SqliteValue>> keys = new ArrayList<>();
    side.pending().forEach(schema.id(), seq -> keys.add(side.changeLog().keyAt(seq, arity)));
    return keys;
  }

  private void follow(TableWriter table, List<SqliteValue> key, Consumer<RowKey> changing)
      throws SQLException {
    ReferenceColumns columns = table.references();
    List<SqliteValue> held = columns.read(key);
    TableShape shape = new TableShape(table.schema().name(), false, List.of(), columns.names());
    List<SqliteValue> now = KeyReference.follow(held, columns.in(shape), newKeys);
    if (!now.equals(held)) {
      changing.accept(table.rowKey(key));
      side.triggers().suspend(table.schema());
      table.refer(key, now);
    }
  }

  /**
   * Gives a pending row another rowid, which is its key.
   *
   * @param covered the log is not read any more up to this row
   */
  public static void renumber(WriteSide side, TableWriter table, long from, long to, long covered)
      throws SQLException {
    long id = table.schema().id();
    if (side.pending().newestSeq(id, CanonicalKey.ofRowid(from)).orElse(0) > covered) {
      ChangeLog.move(side.connection(), id, from, to, covered);
    }
    rekey(side, table, List.of(new SqliteValue.Int(from)), List.of(new SqliteValue.Int(to)));
    side.keys().ordered(keyOnly(table, List.of(new SqliteValue.Int(to))), false);
  }
}
