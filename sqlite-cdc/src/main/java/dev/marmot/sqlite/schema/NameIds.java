package dev.marmot.sqlite.schema;

import com.dynatrace.hash4j.hashing.Hasher64;
import com.dynatrace.hash4j.hashing.Hashing;
import dev.marmot.sqlite.TableShape;

/**
 * The identities that tables and columns get from their names, the same on every node
 * (docs/internals/schema.md#what-travels). Pure functions.
 */
public final class NameIds {
  private static final Hasher64 XXH3 = Hashing.xxh3_64();

  private NameIds() {}

  /** Identity of a table that always had this name, in any case. */
  public static long table(String name) {
    return of("table " + Sql.fold(name));
  }

  /** Identity of the table of a shape. */
  public static long table(TableShape shape) {
    return table(shape.table(), shape.ids());
  }

  static long table(String name, TableShape.Ids ids) {
    return ids.table() == 0 ? table(name) : ids.table();
  }

  /** Identity of a column that always had this name, in any case. */
  public static long column(long table, String name) {
    return of("column " + table + " " + Sql.fold(name));
  }

  /** 64 bits for a text. */
  public static long of(String what) {
    return XXH3.hashCharsToLong(what);
  }
}
