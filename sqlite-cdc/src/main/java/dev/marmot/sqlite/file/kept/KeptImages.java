package dev.marmot.sqlite.file.kept;

import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.Conflict.Reason;
import dev.marmot.sqlite.Held;
import dev.marmot.sqlite.OrderedSchema;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.file.codec.ChangeSetCodec;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.IdentifiedTables;
import dev.marmot.sqlite.file.ddl.ImageFit;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.schema.NameIds;
import dev.marmot.sqlite.schema.SchemaReader;
import dev.marmot.sqlite.schema.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Lets what is kept beside the tables follow a change of the schema: it goes by the names of the
 * tables, and images have their columns. What has no place any more goes to the conflict log.
 * Confined to the transaction that changes the schema.
 */
public final class KeptImages {
  private static final List<String> IMAGES = List.of("parked", "held", "hidden");
  private static final List<String> ALL = List.of("parked", "held", "hidden", "skipped", "moved");

  private final Connection connection;
  private final SchemaReader reader;
  private final ConflictLog conflicts;

  /**
   * @param reader of the changed schema
   */
  public KeptImages(Connection connection, SchemaReader reader, ConflictLog conflicts) {
    this.connection = connection;
    this.reader = reader;
    this.conflicts = conflicts;
  }

  /**
   * Does it, after the tables were changed.
   *
   * @param change what the conflict log is to name
   */
  public void follow(FileSchema before, FileSchema after, OrderedSchema change)
      throws SQLException {
    if (isEmpty()) {
      return;
    }
    List<MigratedTable> renamed =
        before.tables().values().stream()
            .filter(table -> !Optional.of(Sql.fold(table.name())).equals(name(table, after)))
            .toList();
    for (MigratedTable table : renamed) { // all at once: they may exchange their names
      rename(Sql.fold(table.name()), away(table));
    }
    for (MigratedTable table : renamed) {
      rename(away(table), name(table, after).orElse(away(table)));
    }
    Map<String, TableShape> shapes = new HashMap<>();
    IdentifiedTables.of(reader.read(connection), after)
        .tables()
        .values()
        .forEach(table -> shapes.put(Sql.fold(table.name()), table.shape()));
    for (String kept : IMAGES) {
      for (RowKey key : keys(kept)) {
        Stored stored = read(kept, key);
        if (before.tables().containsKey(NameIds.table(stored.image().shape()))) {
          ImageFit fit =
              ImageFit.of(
                  stored.image().shape(),
                  after,
                  name -> Optional.ofNullable(shapes.get(Sql.fold(name))));
          fit(kept, key, stored, fit, change);
        }
      }
    }
    for (MigratedTable table : renamed) {
      for (String kept : ALL) {
        bound("DELETE FROM main.__marmot_" + kept + " WHERE unlikely(tbl=?1)", away(table));
      }
    }
  }

  /** Forgets the deferred rows of a table, which the order log no longer has. */
  public static void forgetDeferred(Connection connection, String table) throws SQLException {
    for (String kept : List.of("hidden", "skipped", "parked")) {
      try (Query delete =
          new Query(
              connection,
              "DELETE FROM main.__marmot_%s WHERE tbl=?1 AND k IN (SELECT k FROM main.__marmot_parked WHERE tbl=?1)"
                  .formatted(kept))) {
        delete.bind(1, Sql.fold(table)).update();
      }
    }
  }

  private static Optional<String> name(MigratedTable table, FileSchema in) {
    return Optional.ofNullable(in.tables().get(table.id())).map(now -> Sql.fold(now.name()));
  }

  /** No table has this name: it would not be folded. */
  private static String away(MigratedTable table) {
    return "TABLE " + table.id();
  }

  private boolean isEmpty() throws SQLException {
    for (String kept : ALL) {
      try (Query any =
          new Query(connection, "SELECT EXISTS(SELECT 1 FROM main.__marmot_" + kept + ")")) {
        if (any.number(0) != 0) {
          return false;
        }
      }
    }
    return true;
  }

  private void rename(String from, String to) throws SQLException {
    for (String kept : ALL) {
      bound(
          "UPDATE OR REPLACE main.__marmot_" + kept + " SET tbl=?2 WHERE unlikely(tbl=?1)",
          from,
          to);
    }
  }

  private void bound(String sql, String... names) throws SQLException {
    try (Query query = new Query(connection, sql)) {
      for (int i = 0; i < names.length; i++) {
        query.bind(i + 1, names[i]);
      }
      query.update();
    }
  }

  /** To look at one image after the other: nobody knows how large they are together. */
  private List<RowKey> keys(String kept) throws SQLException {
    List<RowKey> keys = new ArrayList<>();
    try (Query query = new Query(connection, "SELECT tbl,k FROM main.__marmot_" + kept)) {
      query.forEach(row -> keys.add(new RowKey(row.text(0), row.bytes(1))));
    }
    return keys;
  }

  /**
   * An image that is kept.
   *
   * @param origin 0 for a hidden one, whose row others have in their tables
   * @param waiting the author of the change had seen it
   * @param seen of a hidden one, the values on which the local row is based, if they are known
   */
  private record Stored(RowImage image, int origin, boolean waiting, Optional<RowImage> seen) {}

  private Stored read(String kept, RowKey key) throws SQLException {
    String origin = kept.equals("hidden") ? "0" : "origin";
    String reason = kept.equals("held") ? "reason" : "''";
    List<Stored> found = new ArrayList<>(1);
    try (Query query =
        new Query(
            connection,
            "SELECT image,%s,%s FROM main.__marmot_%s WHERE tbl=?1 AND k=?2"
                .formatted(origin, reason, kept))) {
      query
          .bind(1, key.table())
          .bind(2, key.canonical())
          .forEach(
              row -> {
                List<RowImage> images = ChangeSetCodec.decode(row.bytes(0));
                found.add(
                    new Stored(
                        images.get(0),
                        (int) row.number(1),
                        row.text(2).equals(Held.WAITING),
                        images.stream().skip(1).findFirst()));
              });
    }
    return found.get(0);
  }

  private void fit(String kept, RowKey key, Stored stored, ImageFit fit, OrderedSchema change)
      throws SQLException {
    RowImage image = stored.image();
    if (!kept.equals("hidden") && !stored.waiting() && fit.losesValues(image)) {
      conflicts.add(
          new RowKey(image.table(), key.canonical()),
          new Conflict(image, stored.origin(), change.origin(), change.position(), Reason.DROPPED));
    }
    RowImage now = fit.apply(image);
    if (!now.equals(image)) {
      List<RowImage> images =
          Stream.concat(Stream.of(now), stored.seen().map(fit::apply).stream()).toList();
      try (Query query =
          new Query(
              connection, "UPDATE main.__marmot_" + kept + " SET image=?3 WHERE tbl=?1 AND k=?2")) {
        query.bind(1, key.table()).bind(2, key.canonical()).bind(3, Images.bytes(images)).update();
      }
    }
  }
}
