package dev.marmot.sqlite.capture.patch;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.Decision;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.file.codec.ChangeSetCodec;
import dev.marmot.sqlite.file.codec.Slicer;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.scratch.Scratch;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/** The stored decisions of a mirror. Confined to the thread of its connection. */
public final class Decisions {
  private final Query add;
  private final Query find;

  /** The list of a {@link Decision} to which a row of the table belongs. The names are stored. */
  private enum Part {
    MERGED,
    KEPT,
    DERIVED,
    OUTDATED,
    CONFLICT,
    NOT_UNDONE
  }

  public Decisions(Connection connection) throws SQLException {
    add = new Query(connection, "INSERT INTO __marmot__decision VALUES(?1,?2,?3,?4,?5,?6,?7)");
    find =
        new Query(
            connection,
            "SELECT part,images,reason,loser,winner FROM __marmot__decision WHERE position=?1 AND number=?2 ORDER BY rowid");
  }

  public static void create(Connection connection) throws SQLException {
    Statements.execute(
        connection,
        "CREATE TABLE IF NOT EXISTS __marmot__decision(position, number, part, images, reason, loser, winner)");
    Statements.execute(
        connection,
        "CREATE INDEX IF NOT EXISTS __marmot__decision_of ON __marmot__decision(position, number)");
  }

  /** Forgets those up to a position. */
  public static void trim(Connection connection, long position) throws SQLException {
    Statements.execute(connection, "DELETE FROM __marmot__decision WHERE position<=" + position);
  }

  public void add(long position, long number, Decision decision) throws SQLException {
    addRows(position, number, Part.MERGED, decision.merged());
    addRows(position, number, Part.KEPT, decision.kept());
    addRows(position, number, Part.DERIVED, decision.derived());
    addRows(position, number, Part.OUTDATED, decision.outdated());
    addEntries(position, number, Part.CONFLICT, decision.conflicts());
    addEntries(position, number, Part.NOT_UNDONE, decision.notUndone());
  }

  private void addRows(long position, long number, Part part, List<RowImage> images)
      throws SQLException {
    for (List<RowImage> piece : Slicer.slice(images)) {
      bind(position, number, part, piece).bind(5, "").bind(6, 0).bind(7, 0).updateOnce();
    }
  }

  private void addEntries(long position, long number, Part part, List<Conflict> entries)
      throws SQLException {
    for (Conflict entry : entries) {
      bind(position, number, part, entry.images())
          .bind(5, entry.reason().name())
          .bind(6, entry.losingOrigin())
          .bind(7, entry.winningOrigin())
          .updateOnce();
    }
  }

  private Query bind(long position, long number, Part part, List<RowImage> images) {
    return add.bind(1, position)
        .bind(2, number)
        .bind(3, part.name())
        .bind(4, ChangeSetCodec.encode(images));
  }

  Decision find(long position, long number, Scratch scratch) throws SQLException {
    Map<Part, List<RowImage>> rows = new EnumMap<>(Part.class);
    Map<Part, List<Conflict>> entries = new EnumMap<>(Part.class);
    find.bind(1, position)
        .bind(2, number)
        .forEach(
            row -> {
              Part part = Part.valueOf(row.text(0));
              List<RowImage> images = ChangeSetCodec.decode(row.bytes(1));
              if (row.text(2).isEmpty()) {
                rows.computeIfAbsent(part, _ -> scratch.rows()).addAll(images);
              } else {
                entries
                    .computeIfAbsent(part, _ -> scratch.list())
                    .add(
                        Conflict.of(
                            images,
                            (int) row.number(3),
                            (int) row.number(4),
                            position,
                            Reason.valueOf(row.text(2))));
              }
            });
    return new Decision(
        rows.getOrDefault(Part.MERGED, List.of()),
        rows.getOrDefault(Part.KEPT, List.of()),
        rows.getOrDefault(Part.DERIVED, List.of()),
        rows.getOrDefault(Part.OUTDATED, List.of()),
        entries.getOrDefault(Part.CONFLICT, List.of()),
        entries.getOrDefault(Part.NOT_UNDONE, List.of()));
  }
}
