package dev.marmot.sqlite.upgrade;

import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.kept.ConflictKeys;
import dev.marmot.sqlite.file.kept.Images;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Replaces the canonical keys that an earlier release has stored in the conflict log by hashes.
 * Stateless.
 */
final class OlderConflictKeys {
  private OlderConflictKeys() {}

  /** Also removes duplicates. In a write transaction. */
  static void rewrite(Connection connection) throws SQLException {
    List<Long> ids = new ArrayList<>();
    try (Query old =
        new Query(
            connection,
            "SELECT id FROM main.__marmot_conflict WHERE length(k)<>9 OR k<x'ff' ORDER BY id")) {
      old.forEach(row -> ids.add(row.number(0)));
    }
    try (Query read =
            new Query(
                connection,
                "SELECT position,image,reason,losing_origin FROM main.__marmot_conflict WHERE id=?1");
        Query rekey =
            new Query(
                connection,
                "UPDATE main.__marmot_conflict SET k=?2 WHERE id=?5 AND NOT EXISTS("
                    + ConflictKeys.SAME
                    + ")");
        Query delete = new Query(connection, "DELETE FROM main.__marmot_conflict WHERE id=?1")) {
      for (long id : ids) {
        read.bind(1, id)
            .forEach(
                row ->
                    rekey
                        .bind(1, row.number(0))
                        .bind(2, ConflictKeys.of(Images.of(row.bytes(1))))
                        .bind(3, row.text(2))
                        .bind(4, row.number(3)));
        if (rekey.bind(5, id).update() == 0) {
          delete.bind(1, id).update();
        }
      }
    }
  }
}
