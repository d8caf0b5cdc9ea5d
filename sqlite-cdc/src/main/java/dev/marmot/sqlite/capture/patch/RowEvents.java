package dev.marmot.sqlite.capture.patch;

import dev.marmot.sqlite.RowEvent;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.file.codec.ChangeSetCodec;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.ObjLongConsumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The stored history of a mirror. A row without a kind holds the inverses of one change set.
 * Confined to the thread of its connection.
 *
 * <p>Most deletes are never looked up, so those without a conflict are stored in batches. A batch
 * has the last of its events' ids, and is replaced by those events when a lookup first reaches its
 * position.
 */
public final class RowEvents {
  private static final String SELECT =
      "SELECT id,position,file,kind,before,after FROM __marmot__event ";

  private static final String OF_KEY =
      withKey("former_key") + " UNION " + withKey("new_key") + " ORDER BY id";

  /** The rows after a position; the newest are found without an index. */
  private static final String AFTER =
      "id>ifnull((SELECT id FROM __marmot__event WHERE position<=?1 ORDER BY id DESC LIMIT 1),0)";

  /** Events that one trim deletes at most. After an outage there can be millions. */
  private static final int MAX_TRIMMED = 200_000;

  /** In place of the key, so that the index finds the batches. */
  private static final String BATCH = "'batch'";

  private final Query add;
  private final Query addBatch;
  private final Query newestBatch;

  private final Query clear;
  private final Query ofKey;
  private final Query leaving;
  private final Query ofTable;
  private final Query byId;
  private final Query before;

  private final Query addInverses;
  private final Query inverses;

  public RowEvents(Connection connection) throws SQLException {
    clear = new Query(connection, "DELETE FROM __marmot__event");
    add =
        new Query(
            connection,
            "REPLACE INTO __marmot__event VALUES(nullif(?10,0),?1,?2,?3,?4,iif(?9,NULL,?5),?6,?7,?8)");
    addBatch =
        new Query(
            connection,
            "INSERT INTO __marmot__event VALUES((SELECT ifnull(max(id),0)+?6 FROM __marmot__event),?1,?2,'DELETES',?3,%s,NULL,?4,?5)"
                .formatted(BATCH));
    newestBatch =
        new Query(
            connection,
            "SELECT iif(position>?1,id,0) FROM __marmot__event WHERE former_key=%s ORDER BY id DESC LIMIT 1"
                .formatted(BATCH));

    ofKey = new Query(connection, OF_KEY);
    leaving = new Query(connection, withKey("former_key") + " ORDER BY id");
    ofTable = new Query(connection, SELECT + "WHERE " + AFTER + " AND tbl=?2 ORDER BY id");
    byId = new Query(connection, SELECT + "WHERE id=?1");
    before = new Query(connection, "SELECT before FROM __marmot__event WHERE id=?1");

    addInverses =
        new Query(connection, "INSERT INTO __marmot__event(position,file,before) VALUES(?1,?2,?3)");
    inverses =
        new Query(
            connection,
            "SELECT position,before FROM __marmot__event WHERE "
                + AFTER
                + " AND kind IS NULL AND file<>?2 ORDER BY id DESC");
  }

  /** Positions rise with the ids, so the index is read only back to position ?2. */
  private static String withKey(String column) {
    return SELECT
        + ("WHERE %1$s=?1 AND id>ifnull((SELECT id FROM __marmot__event"
                + " WHERE %1$s=?1 AND position<=?2 ORDER BY id DESC LIMIT 1),0)")
            .formatted(column);
  }

  public static void create(Connection connection) throws SQLException {
    for (String object :
        List.of(
            "TABLE IF NOT EXISTS __marmot__event(id INTEGER PRIMARY KEY, position, file, kind, tbl,"
                + " former_key, new_key, before, after)",
            "INDEX IF NOT EXISTS __marmot__event_former ON __marmot__event(former_key) WHERE former_key NOT NULL",
            "INDEX IF NOT EXISTS __marmot__event_new ON __marmot__event(new_key) WHERE new_key NOT NULL")) {
      Statements.execute(connection, "CREATE " + object);
    }
  }

  /** Forgets those that have left the writer window. */
  public static void trim(Connection connection, long windowStart) throws SQLException {
    Statements.execute(
        connection,
        ("WITH limited(id) AS (SELECT min(id)+%d FROM __marmot__event)"
                + " DELETE FROM __marmot__event WHERE id<ifnull((SELECT id FROM __marmot__event"
                + " WHERE id<(SELECT id FROM limited) AND position>=%d ORDER BY id LIMIT 1),"
                + "(SELECT id FROM limited))")
            .formatted(MAX_TRIMMED, windowStart));
  }

  /** Replaces the events of a copy with those of a mirror up to a position. */
  static void copy(Connection mirror, Connection copy, long position) throws SQLException {
    Statements.execute(copy, "DELETE FROM __marmot__event");
    try (Statement select = mirror.createStatement();
        ResultSet events =
            select.executeQuery("SELECT * FROM __marmot__event WHERE position<=" + position)) {
      int columns = events.getMetaData().getColumnCount();
      try (PreparedStatement insert =
          copy.prepareStatement(
              "INSERT INTO __marmot__event VALUES(?" + ",?".repeat(columns - 1) + ")")) {
        while (events.next()) {
          for (int i = 1; i <= columns; i++) {
            insert.setObject(i, events.getObject(i));
          }
          insert.executeUpdate();
        }
      }
    }
  }

  /**
   * Stores an event.
   *
   * @param remains the whole row that the event deletes, or nothing; it is stored behind the
   *     outline
   */
  public void add(RowEvent event, List<RowImage> remains) throws SQLException {
    add.bind(1, event.position())
        .bind(2, event.file())
        .bind(3, event.kind().name())
        .bind(4, Sql.fold(event.before().table()))
        .bind(5, event.before().keyHash())
        .bind(6, event.after().keyHash())
        .bind(
            7,
            ChangeSetCodec.encode(
                Stream.concat(Stream.of(event.before()), remains.stream()).toList()))
        .bind(8, ChangeSetCodec.encode(List.of(event.after())))
        .bind(9, event.keepsKey() ? 1 : 0)
        .bind(10, event.id())
        .update();
  }

  /**
   * Stores an event for each of these deletes.
   *
   * @param outlines of one shape
   * @param remains the whole rows in the same order, or none
   */
  public void addDeletes(long position, long file, List<RowImage> outlines, List<RowImage> remains)
      throws SQLException {
    addBatch
        .bind(1, position)
        .bind(2, file)
        .bind(3, Sql.fold(outlines.getFirst().table()))
        .bind(4, ChangeSetCodec.encode(outlines))
        .bind(5, ChangeSetCodec.encode(remains))
        .bind(6, outlines.size())
        .updateOnce();
  }

  /** Replaces the batches after a position by their events. In a write transaction. */
  public void unpack(long after) throws SQLException {
    for (long id = newestBatch.bind(1, after).number(0); id != 0; id = newestBatch.number(0)) {
      List<Batch> found = new ArrayList<>(1);
      byId.bind(1, id)
          .forEach(
              row ->
                  found.add(
                      new Batch(
                          row.number(1),
                          row.number(2),
                          ChangeSetCodec.decode(row.bytes(4)),
                          ChangeSetCodec.decode(row.bytes(5)))));
      Batch batch = found.getFirst();
      long first = id + 1 - batch.outlines().size();
      for (int i = 0; i < batch.outlines().size(); i++) {
        RowImage row = batch.outlines().get(i);
        add(
            new RowEvent(
                first + i,
                batch.position(),
                batch.file(),
                RowEvent.Kind.CHANGED,
                row,
                row.keyOnly()),
            batch.remains().isEmpty() ? List.of() : List.of(batch.remains().get(i)));
      }
    }
  }

  private record Batch(long position, long file, List<RowImage> outlines, List<RowImage> remains) {}

  public Optional<RowImage> remains(long id) throws SQLException {
    List<RowImage> rows = new ArrayList<>();
    before.bind(1, id).forEach(row -> rows.addAll(ChangeSetCodec.decode(row.bytes(0))));
    return rows.stream().skip(1).findFirst();
  }

  public void clear() throws SQLException {
    clear.update();
  }

  public List<RowEvent> ofKey(long keyHash, long after) throws SQLException {
    unpack(after);
    return read(ofKey.bind(1, keyHash).bind(2, after));
  }

  /**
   * The events that begin under a key. Those that {@link RowEvent#keepsKey keep} it may be missing.
   */
  public List<RowEvent> leaving(long keyHash, long after) throws SQLException {
    unpack(after);
    return read(leaving.bind(1, keyHash).bind(2, after));
  }

  /** All events of a key in a snapshot, which has no batches. */
  public static List<RowEvent> ofKey(Connection connection, long keyHash) throws SQLException {
    try (Query query = new Query(connection, OF_KEY)) {
      return read(query.bind(1, keyHash).bind(2, -1));
    }
  }

  public boolean anyOfTable(String table, long after, Predicate<RowEvent> test)
      throws SQLException {
    unpack(after);
    boolean[] found = {false};
    ofTable
        .bind(1, after)
        .bind(2, Sql.fold(table))
        .whileTrue(
            row -> {
              found[0] = test.test(read(row));
              return !found[0];
            });
    return found[0];
  }

  public RowEvent event(long id) throws SQLException {
    return read(byId.bind(1, id)).getFirst();
  }

  public void addInverses(long position, long file, List<RowImage> rows) throws SQLException {
    addInverses.bind(1, position).bind(2, file).bind(3, ChangeSetCodec.encode(rows)).update();
  }

  public void forEachInverse(long from, long file, ObjLongConsumer<RowImage> visitor)
      throws SQLException {
    inverses
        .bind(1, from - 1)
        .bind(2, file)
        .forEach(
            row -> {
              for (RowImage inverse : ChangeSetCodec.decode(row.bytes(1))) {
                visitor.accept(inverse, row.number(0));
              }
            });
  }

  private static List<RowEvent> read(Query query) throws SQLException {
    List<RowEvent> found = new ArrayList<>();
    query.forEach(row -> found.add(read(row)));
    return found;
  }

  private static RowEvent read(Query.Row row) throws SQLException {
    return new RowEvent(
        row.number(0),
        row.number(1),
        row.number(2),
        RowEvent.Kind.valueOf(row.text(3)),
        ChangeSetCodec.decode(row.bytes(4)).get(0),
        ChangeSetCodec.decode(row.bytes(5)).get(0));
  }
}
