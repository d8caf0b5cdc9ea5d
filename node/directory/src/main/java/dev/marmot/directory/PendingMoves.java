package dev.marmot.directory;

import java.util.List;
import java.util.Optional;

/**
 * The renames that a standby's manifest has, and its files have yet to follow. A table of the
 * manifest.
 */
record PendingMoves(ManifestSql sql) {
  static final String TABLE =
      """
      CREATE TABLE IF NOT EXISTS move(id INTEGER PRIMARY KEY AUTOINCREMENT, entry INTEGER UNIQUE,
        source TEXT UNIQUE, staged TEXT, stamp INTEGER NOT NULL)
      """;

  /**
   * Immutable.
   *
   * @param entry the row whose blocks the file has, apart from the missing ones
   * @param source the path of the file; empty once it has left that
   * @param staged its path in between; empty until that is chosen
   * @param stamp with which it has those blocks
   */
  record Move(long id, long entry, String source, String staged, long stamp) {}

  /**
   * A row leaves its path. If it has an earlier move, a crash may have hidden that this is done.
   */
  void add(Manifest.Item item) {
    boolean vouches =
        item.status() == Manifest.Status.RESTORED || item.status() == Manifest.Status.BEHIND;
    sql.update(
        "UPDATE OR IGNORE move SET source = ? WHERE entry = ? AND source IS NULL",
        item.path(),
        item.id());
    sql.update(
        "INSERT OR IGNORE INTO move(entry, source, stamp) VALUES(?, ?, ?)",
        item.id(),
        item.path(),
        vouches ? item.stamp() : FileStat.UNVERIFIED);
  }

  List<Move> unstaged(int most) {
    return select("source > '' LIMIT ?", most);
  }

  Optional<Move> of(long entry) {
    return select("entry = ?", entry).stream().findAny();
  }

  /** The staging folders of all moves; empty text for those without one. */
  List<String> folders() {
    return sql.query(
        "SELECT DISTINCT rtrim(ifnull(staged, ''), '/0123456789') FROM move",
        row -> row.getString(1));
  }

  private List<Move> select(String condition, Object... values) {
    return sql.query(
        "SELECT id, entry, ifnull(source, ''), ifnull(staged, ''), stamp FROM move WHERE "
            + condition,
        row ->
            new Move(
                row.getLong(1), row.getLong(2), row.getString(3), row.getString(4), row.getLong(5)),
        values);
  }

  void plan(Move move, String staged) {
    sql.update("UPDATE move SET staged = ifnull(staged, ?) WHERE id = ?", staged, move.id());
  }

  void staged(Move move, long stamp) {
    sql.update("UPDATE move SET source = NULL, stamp = ? WHERE id = ?", stamp, move.id());
  }

  void abandon(long entry) {
    sql.update("UPDATE move SET entry = NULL, source = NULL WHERE entry = ?", entry);
  }

  void abandonAll() {
    sql.update("UPDATE move SET entry = NULL, source = NULL");
  }

  void clear() {
    sql.update("DELETE FROM move");
  }
}
