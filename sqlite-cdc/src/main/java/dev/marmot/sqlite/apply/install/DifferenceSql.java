package dev.marmot.sqlite.apply.install;

import dev.marmot.sqlite.file.db.CastQuery.Parameters;
import dev.marmot.sqlite.file.table.ShapeMapping;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import dev.marmot.sqlite.schema.TableSchema.KeyKind;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The statements that find out how a table of the live file differs from the snapshot's, with the
 * aliases of {@link DifferenceColumns}. Immutable; pure text.
 */
final class DifferenceSql {
  static final String SNAPSHOT = Sql.SNAPSHOT;
  static final int DELETE = 0;
  static final int CHANGE = 1;
  static final int INSERT = 2;

  private final DifferenceColumns both;

  DifferenceSql(DifferenceColumns both) {
    this.both = both;
  }

  /** Whether the statements fit the two: the same key, and no column that only the donor has. */
  static boolean fits(TableSchema live, TableSchema snapshot) {
    return !ShapeMapping.of(snapshot.shape(), live.shape()).problem().isPresent()
        && live.key().size() == snapshot.key().size()
        && (live.keyKind() == KeyKind.ROWID) == (snapshot.keyKind() == KeyKind.ROWID);
  }

  /** The TEMP table; its key has the live key's collations. */
  String create() {
    String kept = both.kept().stream().map(name -> ", " + name).collect(Collectors.joining());
    if (both.rowidKey) {
      return "CREATE TABLE " + both.difference + "(k0 INTEGER PRIMARY KEY, op, r, mr" + kept + ")";
    }
    List<String> keys = new ArrayList<>();
    for (int i = 0; i < both.liveKeys.size(); i++) {
      keys.add("k" + i + " COLLATE " + Sql.quote(both.live.key().get(i).collation()));
    }
    return "CREATE TABLE "
        + both.difference
        + "("
        + String.join(", ", keys)
        + ", op, r, mr"
        + kept
        + ", PRIMARY KEY("
        + String.join(", ", both.differenceKeys())
        + ")) WITHOUT ROWID";
  }

  String drop() {
    return "DROP TABLE IF EXISTS " + both.difference;
  }

  /** Notes what the snapshot has and the live table has not, or not so. */
  String noteChanged() {
    String sameKey = both.keysEqual("m", both.liveKeys, "s", both.snapshotKeys);
    String partner = sameKey;
    String elsewhere = "";
    if (both.hasRowids()) {
      // Rows that stand under the same rowid are found without the key's index.
      partner =
          DifferenceColumns.column("m", both.live.rowidName().orElseThrow())
              + "="
              + both.snapshotRowid();
      elsewhere = both.takesRowids ? "" : " AND NOT " + isLive(both.allEqual());
    }
    // A join keeps its place in the live table, where a subquery would search it for each row.
    return """
        INSERT OR REPLACE INTO %s(op, r, %s) SELECT iif(%s, %d, %d), %s, %s
        FROM %s AS s LEFT JOIN %s AS m ON %s WHERE (%s IS NULL OR NOT %s)%s%s"""
        .formatted(
            both.difference,
            String.join(", ", both.differenceKeys()),
            isLive(sameKey),
            CHANGE,
            INSERT,
            both.snapshotRowid(),
            DifferenceColumns.columns("s", both.snapshotKeys),
            both.snapshotTable(),
            both.liveTable(),
            partner,
            DifferenceColumns.column("m", both.liveKeys.getFirst()),
            both.columnsEqual(),
            elsewhere,
            both.notNull("s", both.snapshotKeys));
  }

  private String isLive(String condition) {
    return "EXISTS(SELECT 1 FROM " + both.liveTable() + " AS m WHERE " + condition + ")";
  }

  /** Notes that the live table has no row under a rowid, which is the key. */
  String noteMissing() {
    return "INSERT OR REPLACE INTO " + both.difference + "(op, k0) VALUES(" + INSERT + ", ?1)";
  }

  /** Notes what the live table has and the snapshot has not. */
  String noteExtra() {
    String there =
        "EXISTS(SELECT 1 FROM "
            + both.snapshotTable()
            + " AS s WHERE "
            + both.keysEqual("s", both.snapshotKeys, "m", both.liveKeys)
            + ")";
    if (both.hasRowids()) {
      there =
          "EXISTS(SELECT 1 FROM "
              + both.snapshotTable()
              + " AS s WHERE "
              + DifferenceColumns.column("s", both.snapshot.rowidName().orElseThrow())
              + "="
              + DifferenceColumns.column("m", both.live.rowidName().orElseThrow())
              + " AND "
              + both.keysEqual("s", both.snapshotKeys, "m", both.liveKeys)
              + ") OR "
              + there;
    }
    return "INSERT OR IGNORE INTO "
        + both.difference
        + "(op, "
        + String.join(", ", both.differenceKeys())
        + ") SELECT "
        + DELETE
        + ", "
        + DifferenceColumns.columns("m", both.liveKeys)
        + " FROM "
        + both.liveTable()
        + " AS m WHERE NOT ("
        + there
        + ")"
        + both.notNull("m", both.liveKeys);
  }

  String countLive() {
    return count(both.liveTable(), both.liveKeys);
  }

  String countSnapshot() {
    return count(both.snapshotTable(), both.snapshotKeys);
  }

  private String count(String table, List<String> keys) {
    return "SELECT count(*) FROM " + table + " AS t WHERE 1" + both.notNull("t", keys);
  }

  String count(String condition) {
    return "SELECT count(*) FROM " + both.difference + " WHERE " + condition;
  }

  /** The difference of one key is none any more. */
  String forget(Parameters parameters) {
    return forgetWhere(both.isKey("d", parameters));
  }

  String forgetWhere(String condition) {
    return "DELETE FROM " + both.difference + " AS d WHERE " + condition;
  }

  /** Keys of some differences. */
  String keys(String condition) {
    return "SELECT "
        + DifferenceColumns.columns("d", both.differenceKeys())
        + " FROM "
        + both.difference
        + " AS d WHERE "
        + condition;
  }

  /** The condition for one key, for the statements above. */
  String one(Parameters parameters) {
    return both.isKey("d", parameters);
  }
}
