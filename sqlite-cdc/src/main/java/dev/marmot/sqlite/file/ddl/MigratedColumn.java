package dev.marmot.sqlite.file.ddl;

import dev.marmot.sqlite.SqliteValue;

/**
 * A stored column of a replicated table; generated columns stand in the table's text only.
 * Immutable.
 *
 * @param id stays when the column gets another name ({@link FileSchema#newColumnId})
 * @param name as declared
 * @param fill value of the rows that were written without knowing the column, the same on all nodes
 */
public record MigratedColumn(long id, String name, SqliteValue fill) {
  /** The same column under another name. */
  public MigratedColumn named(String newName) {
    return new MigratedColumn(id, newName, fill);
  }
}
