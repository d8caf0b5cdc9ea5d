package dev.marmot.sqlite.file.ddl;

import dev.marmot.sqlite.schema.Sql;

/**
 * Whatever a schema holds besides ordinary tables: it is known by its kind and name, and a later
 * text replaces an earlier one. Immutable.
 *
 * @param table id of the ordinary table on which an index or a trigger stands; 0 for all others,
 *     triggers on views among them
 * @param sql the CREATE text, to the letter
 */
public record SchemaObject(Kind kind, String name, long table, String sql) {
  /** What sort of object it is. */
  public enum Kind {
    INDEX,
    VIEW,
    TRIGGER,
    VIRTUAL_TABLE
  }

  /** What stands in the column {@code type} of {@code sqlite_schema}. */
  public String type() {
    return kind == Kind.VIRTUAL_TABLE ? "table" : Sql.fold(kind.name());
  }

  /** Whether it is the object that SQLite finds under this name. */
  public boolean is(Kind otherKind, String otherName) {
    return kind == otherKind && Sql.fold(name).equals(Sql.fold(otherName));
  }
}
