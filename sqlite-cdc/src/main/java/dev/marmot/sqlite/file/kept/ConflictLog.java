package dev.marmot.sqlite.file.kept;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.ConflictHead;
import dev.marmot.sqlite.LoggedConflict;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.file.codec.ChangeSetCodec;
import dev.marmot.sqlite.file.codec.Slicer;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntSupplier;
import java.util.function.Predicate;

/** Images that lost against a concurrent write. Confined to the thread of its connection. */
public final class ConflictLog implements AutoCloseable {
  static final String HEAD = "id,position,tbl,k,reason,losing_origin,winning_origin";

  private static final String ENTRY =
      "SELECT id,time,losing_origin,winning_origin,position,reason,image"
          + " FROM main.__marmot_conflict";

  private final Connection connection;
  private final InstantSource clock;
  private final IntSupplier most;
  private final Query add;
  private final Query replace;
  private final Query raise;
  private final Query image;
  private final Query trim;
  private final Query count;

  private Predicate<String> disposable = table -> false;
  private boolean grown;
  private long addedBytes;
  private volatile boolean archived;

  /**
   * @param most entries that are kept
   */
  public ConflictLog(Connection connection, InstantSource clock, IntSupplier most)
      throws SQLException {
    this.connection = connection;
    this.clock = clock;
    this.most = most;

    add =
        new Query(
            connection,
            "INSERT INTO main.__marmot_conflict("
                + ConflictKeys.IDENTITY
                + ",tbl,time,winning_origin,image) SELECT ?1,?2,?3,?4,?5,?6,?7,?8 WHERE NOT EXISTS("
                + ConflictKeys.SAME
                + ")");
    replace =
        new Query(
            connection,
            "UPDATE main.__marmot_conflict SET image=?5 WHERE id IN (" + ConflictKeys.SAME + ")");
    raise =
        new Query(
            connection,
            "UPDATE main.__marmot_conflict SET winning_origin=?5 WHERE winning_origin<?5 AND id IN ("
                + ConflictKeys.SAME
                + ")");
    image =
        new Query(
            connection,
            "SELECT image FROM main.__marmot_conflict WHERE id IN (" + ConflictKeys.SAME + ")");
    trim =
        new Query(
            connection,
            "DELETE FROM main.__marmot_conflict WHERE id IN (SELECT id FROM"
                + " main.__marmot_conflict ORDER BY position DESC,tbl,k,reason,losing_origin"
                + " LIMIT -1 OFFSET ?1)");
    count = new Query(connection, "SELECT count(*) FROM main.__marmot_conflict");
  }

  /** Entries with a larger id, oldest first, until the caller has enough; on any connection. */
  public static void forEach(Connection connection, long after, Predicate<LoggedConflict> goOn)
      throws SQLException {
    forEach(connection, after, false, goOn);
  }

  /** The same, or with {@code newestFirst} the entries with a smaller id. */
  public static void forEach(
      Connection connection, long id, boolean newestFirst, Predicate<LoggedConflict> goOn)
      throws SQLException {
    String range = newestFirst ? " WHERE id<?1 ORDER BY id DESC" : " WHERE id>?1 ORDER BY id";
    try (Query query = new Query(connection, ENTRY + range)) {
      query.bind(1, id).whileTrue(row -> goOn.test(entry(row)));
    }
  }

  /** Entries of one table from a position on, in their order; on any connection. */
  public static List<LoggedConflict> of(Connection connection, String table, long position)
      throws SQLException {
    List<LoggedConflict> found = new ArrayList<>();
    try (Query query =
        new Query(connection, ENTRY + " WHERE position>=?1 AND tbl=?2 ORDER BY position,id")) {
      query.bind(1, position).bind(2, Sql.fold(table)).forEach(row -> found.add(entry(row)));
    }
    return found;
  }

  private static LoggedConflict entry(Query.Row row) throws SQLException {
    return new LoggedConflict(
        row.number(0),
        row.number(1),
        Conflict.of(
            ChangeSetCodec.decode(row.bytes(6)),
            (int) row.number(2),
            (int) row.number(3),
            row.number(4),
            Conflict.Reason.valueOf(row.text(5))));
  }

  /** What tells the entries with a larger id apart, at most so many, oldest first. */
  public static List<ConflictHead> heads(Connection connection, long after, int limit)
      throws SQLException {
    List<ConflictHead> heads = new ArrayList<>();
    try (Query query =
        new Query(
            connection,
            "SELECT "
                + HEAD
                + " FROM main.__marmot_conflict"
                + " WHERE id>?1 AND reason<>'PENDING' ORDER BY id LIMIT ?2")) {
      query.bind(1, after).bind(2, limit).forEach(row -> heads.add(head(row)));
    }
    return heads;
  }

  /** Reads a row that begins with {@link #HEAD}. */
  static ConflictHead head(Query.Row row) throws SQLException {
    return new ConflictHead(
        row.number(0),
        row.number(1),
        new RowKey(row.text(2), row.bytes(3)),
        row.text(4),
        (int) row.number(5),
        (int) row.number(6));
  }

  /** The id of the newest entry, or 0. */
  public static long newest(Connection connection) throws SQLException {
    try (Query query =
        new Query(connection, "SELECT coalesce(max(id),0) FROM main.__marmot_conflict")) {
      return query.number(0);
    }
  }

  /** How many entries have the position, the table, the reason and the winner of this one. */
  public static long countAlike(Connection connection, ConflictHead head) throws SQLException {
    try (Query query =
        new Query(
            connection,
            "SELECT count(*) FROM main.__marmot_conflict"
                + " WHERE position=?1 AND tbl=?2 AND reason=?3 AND winning_origin=?4")) {
      query.bind(1, head.position()).bind(2, head.key().table()).bind(3, head.reason());
      return query.bind(4, head.winningOrigin()).number(0);
    }
  }

  /** How many there are of each reason. */
  public static Map<String, Long> reasons(Connection connection) throws SQLException {
    Map<String, Long> reasons = new TreeMap<>();
    try (Query query =
        new Query(
            connection, "SELECT reason,count(*) FROM main.__marmot_conflict GROUP BY reason")) {
      query.forEach(row -> reasons.put(row.text(0), row.number(1)));
    }
    return reasons;
  }

  void begin() {
    grown = false;
  }

  /**
   * Adds an entry, unless it is there or the writer history refutes it.
   *
   * @param key names the table as this node knows it; see {@link ConflictKeys} for the identity
   */
  public void add(RowKey key, Conflict conflict) throws SQLException {

    // The change sets of one position can orphan several rows under one key.
    if (conflict.reason() == Conflict.Reason.ORPHANED) {
      addBeside(key, conflict);
    } else {
      var unused = insert(key, conflict, conflict.position());
    }
  }

  /** The same, but at the nearest earlier position if another row's entry has its identity. */
  public void addBeside(RowKey key, Conflict conflict) throws SQLException {
    long position = conflict.position();
    while (!insert(key, conflict, position) && !hasImage(conflict, position)) {
      position--;
    }
  }

  private boolean hasImage(Conflict conflict, long position) throws SQLException {
    return images(conflict, position).stream()
        .anyMatch(it -> it.values().equals(conflict.losing().values()));
  }

  private List<RowImage> images(Conflict conflict, long position) throws SQLException {
    List<RowImage> images = new ArrayList<>();
    identify(image, conflict, position).forEach(row -> images.add(Images.of(row.bytes(0))));
    return images;
  }

  private static Query identify(Query query, Conflict conflict, long position) throws SQLException {
    return query
        .bind(1, position)
        .bind(2, ConflictKeys.of(conflict.losing()))
        .bind(3, conflict.reason().name())
        .bind(4, conflict.losingOrigin());
  }

  /** Adds an entry at the nearest earlier position at which none has its identity. */
  public void addBefore(RowKey key, Conflict conflict) throws SQLException {
    long position = conflict.position() - 1;
    while (!insert(key, conflict, position)) {
      position--;
    }
  }

  /** Only for learned entries: other nodes read an entry once, and would miss any other change. */
  public void raiseWinner(Conflict conflict) throws SQLException {
    identify(raise, conflict, conflict.position()).bind(5, conflict.winningOrigin()).update();
  }

  private boolean insert(RowKey key, Conflict conflict, long position) throws SQLException {
    if (conflict.reason() != Conflict.Reason.SCHEMA && disposable.test(key.table())) {
      return true;
    }
    grown = true;
    return identify(add, conflict, position)
            .bind(5, Sql.fold(key.table()))
            .bind(6, clock.millis())
            .bind(7, conflict.winningOrigin())
            .bind(8, stored(conflict))
            .updateOnce()
        > 0;
  }

  private byte[] stored(Conflict conflict) {
    byte[] images = Images.withValues(LostValues.of(conflict).images());
    addedBytes += Slicer.allBytes(conflict.losing());
    return images;
  }

  /**
   * Like {@link #add}, but an entry that is there gets the newer image. It keeps the lost columns
   * that it names.
   */
  public void replace(RowKey key, Conflict conflict) throws SQLException {
    List<RowImage> earlier = images(conflict, conflict.position());
    if (earlier.isEmpty()) {
      add(key, conflict);
      return;
    }
    RowImage lost = conflict.losing();
    if (!conflict.lostColumns().isEmpty()) {
      lost = RowPatches.united(lost, earlier.get(0), false);
    }
    identify(replace, conflict, conflict.position())
        .bind(5, stored(conflict.with(lost, conflict.reason())))
        .updateOnce();
  }

  /** Rows of these tables are not logged. */
  public void ignore(Predicate<String> tables) {
    disposable = tables;
  }

  /** Entries were added by other means. */
  public void grown() {
    grown = true;
  }

  /** From now on {@link #trim} removes nothing: the caller archives the excess. Thread-safe. */
  public void leaveExcess() {
    archived = true;
  }

  /**
   * Call before each commit. Bounds a log without an archive, such as a mirror's: the entries of
   * the lowest positions go.
   */
  public void trim() throws SQLException {

    if (grown && !archived && count.number(0) > most.getAsInt()) {
      trim.bind(1, most.getAsInt()).update();
    }
    if (!archived && addedBytes > ConflictEviction.MAX_LARGE_BYTES / 8) {
      addedBytes = 0;
      List<ConflictRow> excess = ConflictEviction.nextLarge(connection);
      for (; !excess.isEmpty(); excess = ConflictEviction.nextLarge(connection)) {
        ConflictEviction.delete(connection, excess);
      }
    }
  }

  @Override
  public void close() throws SQLException {

    for (Query query : List.of(add, replace, raise, image, trim, count)) {
      query.close();
    }
  }
}
