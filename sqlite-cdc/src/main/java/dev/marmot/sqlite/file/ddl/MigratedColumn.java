package dev.marmot.sqlite.file.ddl;

import dev.marmot.sqlite.SqliteValue;

/**
 * A stored column of a replicated table; generated columns stand in the table's text only.
 * Immutable.
 *
 * @param id stays when the column gets another name ({@link FileSchema#newColumnId})
 * @param name as declared
 * @param fill what a conversion gives to the rows that lack a value, the same on all nodes. The
 *     author sends each of its rows that has another value
 * @param uniform whether the migration gave the fill to all rows, although it is no default
 * @param seed the secret from which all nodes draw a random default; empty if there is none
 */
public record MigratedColumn(long id, String name, SqliteValue fill, boolean uniform, String seed) {
  /** A column of which only its declaration tells what a row gets. */
  public MigratedColumn(long id, String name, SqliteValue fill) {
    this(id, name, fill, false, "");
  }

  /** The same column under another name. */
  public MigratedColumn named(String newName) {
    return new MigratedColumn(id, newName, fill, uniform, seed);
  }
}
