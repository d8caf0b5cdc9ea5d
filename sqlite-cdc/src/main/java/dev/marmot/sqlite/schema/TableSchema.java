package dev.marmot.sqlite.schema;

import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.TableShape.Ids;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * One replicated table, as the file declares it. Immutable.
 *
 * @param id number under which the hooks log this table's keys; local to the file, never re-used
 * @param keyKind what identifies a row
 * @param key key columns in key order, each with the collation of the key's index; empty for a
 *     rowid key
 * @param rowidName a name of the rowid that no column hides; empty for WITHOUT ROWID tables
 * @param columns stored columns outside the key, in table order
 * @param uniqueIndexes secondary UNIQUE indexes (not the key's own)
 * @param userTriggers the application's triggers on this table, in firing order
 * @param numbering what becomes of the keys that SQLite chooses
 * @param references columns that hold keys of rows that may get other ones
 * @param ids which table and columns these are, where their names do not tell
 * @param shadow of a virtual table, the ordinary table that has a row for each of its rows
 */
public record TableSchema(
    long id,
    String name,
    KeyKind keyKind,
    List<KeyColumn> key,
    Optional<String> rowidName,
    List<String> columns,
    List<UniqueIndex> uniqueIndexes,
    List<UserTrigger> userTriggers,
    Numbering numbering,
    List<Reference> references,
    Ids ids,
    Optional<String> shadow) {
  public TableSchema {
    key = List.copyOf(key);
    columns = List.copyOf(columns);
    uniqueIndexes = List.copyOf(uniqueIndexes);
    userTriggers = List.copyOf(userTriggers);
    references = List.copyOf(references);
  }

  /** A table that always had its name, as its columns had theirs. */
  public TableSchema(
      long id,
      String name,
      KeyKind keyKind,
      List<KeyColumn> key,
      Optional<String> rowidName,
      List<String> columns,
      List<UniqueIndex> uniqueIndexes,
      List<UserTrigger> userTriggers,
      boolean movable,
      List<Reference> references) {
    this(
        id,
        name,
        keyKind,
        key,
        rowidName,
        columns,
        uniqueIndexes,
        userTriggers,
        movable ? Numbering.MOVABLE : Numbering.FIXED,
        references,
        Ids.OF_NAMES,
        Optional.empty());
  }

  /**
   * A column that holds the INTEGER PRIMARY KEY of another row, by a foreign key that is declared,
   * or by several in a row.
   *
   * @param table whose key it is
   */
  public record Reference(String column, String table) {}

  /** What becomes of the keys that SQLite chooses. */
  public enum Numbering {
    /** They stay. */
    FIXED,
    /** A row may get another one when it is ordered (docs/internals/protocol.md#rows-that-move). */
    MOVABLE,
    /** The same, but they come from this node's blocks. */
    BLOCKS
  }

  /** Whether a row may get another key. */
  public boolean movable() {
    return numbering != Numbering.FIXED;
  }

  /** What identifies a row. */
  public enum KeyKind {
    /** No declared key: the rowid. */
    ROWID,
    /** An INTEGER PRIMARY KEY that is the rowid itself. */
    ROWID_ALIAS,
    /** Any other declared key of a rowid table. */
    DECLARED,
    /** The key of a WITHOUT ROWID table. */
    WITHOUT_ROWID
  }

  /** A key column and the collation by which the key's index compares it. */
  public record KeyColumn(String name, String collation) {}

  /**
   * A secondary UNIQUE index.
   *
   * @param terms column names or expression texts, in index order
   * @param where text of a partial index's condition
   * @param columns stored columns of the table on which the index depends, those of expressions and
   *     of the condition included
   * @param computed generated columns on which it depends, each after those that it depends on
   */
  public record UniqueIndex(
      String name,
      List<Term> terms,
      Optional<String> where,
      List<String> columns,
      List<Computed> computed) {
    public UniqueIndex {
      terms = List.copyOf(terms);
      columns = List.copyOf(columns);
      computed = List.copyOf(computed);
    }

    /** Whether a UNIQUE constraint of the table made it, so that it cannot be dropped. */
    public boolean isConstraint() {
      return name.startsWith("sqlite_autoindex_");
    }

    /** A generated column and the text that computes it. */
    public record Computed(String name, String sql) {}

    /**
     * One term of the index.
     *
     * @param sql the column's name, unquoted, or the expression's text
     * @param isImplied whether a comparison with the column has this collation anyway
     */
    public record Term(String sql, boolean expression, String collation, boolean isImplied) {
      public Term(String sql, boolean expression, String collation) {
        this(sql, expression, collation, false);
      }
    }
  }

  /**
   * A trigger of the application.
   *
   * @param sql its CREATE TRIGGER text to the letter
   * @param event that fires it
   * @param runsOnReplicas it only maintains virtual tables (a search index), so it runs everywhere
   * @param lacks functions that it calls and only the application knows, if it runs everywhere
   * @param reads other ordinary tables that it reads, if it runs everywhere
   */
  public record UserTrigger(
      String name,
      String sql,
      Event event,
      boolean runsOnReplicas,
      List<String> lacks,
      List<String> reads) {
    /** The statement that fires a trigger. */
    public enum Event {
      INSERT,
      UPDATE,
      DELETE
    }

    public UserTrigger {
      lacks = List.copyOf(lacks);
      reads = List.copyOf(reads);
    }

    /** What the operator should know of it, without its name; empty for most. */
    public List<String> cautions() {
      List<String> cautions = new ArrayList<>();
      if (!lacks.isEmpty()) {
        cautions.add(
            "calls "
                + String.join(", ", lacks)
                + ", which Marmot does not have: rows replicate, but the index that it keeps misses"
                + " on this node those that were written on other nodes, until the application"
                + " rebuilds it");
      }
      if (!reads.isEmpty()) {
        cautions.add(
            "reads "
                + String.join(", ", reads)
                + ": where the two are not written together, the index that it keeps may see other"
                + " rows there than it saw where the application wrote");
      }
      return cautions;
    }
  }

  /** Whether a trigger that runs everywhere reads other tables, so that these are written first. */
  public boolean readsOthers() {
    return userTriggers.stream().anyMatch(trigger -> !trigger.reads().isEmpty());
  }

  /** The same table under another number. */
  public TableSchema withId(long newId) {
    return with(newId, userTriggers, numbering, references, ids);
  }

  /** The same table with identities that its names do not tell. */
  public TableSchema identified(Ids newIds) {
    return with(id, userTriggers, numbering, references, newIds);
  }

  /** The same table with what the triggers of the file mean for it. */
  TableSchema withTriggers(List<UserTrigger> triggers) {
    return with(id, triggers, numbering, references, ids);
  }

  /** Which table it is, whatever its name is now. */
  public long identity() {
    return NameIds.table(name, ids);
  }

  /** The same table with what its keys mean for others, and theirs for it. */
  public TableSchema withKeys(Numbering other, List<Reference> keysOfOthers) {
    return with(id, userTriggers, other, keysOfOthers, ids);
  }

  private TableSchema with(
      long number, List<UserTrigger> triggers, Numbering keys, List<Reference> parents, Ids names) {
    return new TableSchema(
        number,
        name,
        keyKind,
        key,
        rowidName,
        columns,
        uniqueIndexes,
        triggers,
        keys,
        parents,
        names,
        shadow);
  }

  /** The columns of this node's row images of the table. */
  public TableShape shape() {
    return new TableShape(
        name, keyKind == KeyKind.ROWID, key.stream().map(KeyColumn::name).toList(), columns, ids);
  }
}
