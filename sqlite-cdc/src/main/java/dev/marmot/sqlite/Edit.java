package dev.marmot.sqlite;

import java.util.List;

/**
 * What the writer of a row image did to the row (docs/internals/merging.md). Immutable.
 *
 * @param former of a patch, the previous values of all columns in its changed groups, in column
 *     order; of an insert, the first values of the counters that have changed since, or else
 *     {@linkplain #hasMovedValues those of a row that had another key}
 * @param newKey of a tombstone, the key that an UPDATE has given the row; otherwise empty
 */
public record Edit(Kind kind, List<Former> former, List<SqliteValue> newKey) {
  public static final Edit NONE = new Edit(Kind.NONE, List.of());
  public static final Edit INSERT = new Edit(Kind.INSERT, List.of());
  public static final Edit WHOLE = new Edit(Kind.WHOLE, List.of());
  public static final Edit DELETE = new Edit(Kind.DELETE, List.of());

  /** The order is that of the numbers on the wire. */
  public enum Kind {
    /** The image replaces whatever is under its key, as a primary's rows do. */
    NONE,
    /** A new row, also after a delete. */
    INSERT,
    /** An update without a before-image. */
    WHOLE,
    DELETE,
    /** An update in a table without UNIQUE indexes. With a tombstone, it changes nothing. */
    PATCH,
    /** An update that leaves the columns of the table's UNIQUE indexes alone. */
    PATCH_KEEPING_UNIQUE,
    /** An update that sets them. */
    PATCH_SETTING_UNIQUE,
    /** An insert whose counters add to those of a row that another node has inserted. */
    UPSERT,
    /**
     * An update without a before-image, whose counters add their differences. The former value of
     * every other column is not known, and is given as its new value.
     */
    WHOLE_ADDING;

    @SuppressWarnings("EnumOrdinal")
    public int number() {
      return ordinal();
    }
  }

  /**
   * The value that a column had before.
   *
   * @param column index among the image's values
   * @param counter whether the difference is added, instead of the value being set
   */
  public record Former(int column, SqliteValue value, boolean counter) {}

  public Edit {
    former = List.copyOf(former);
    newKey = List.copyOf(newKey);
  }

  public Edit(Kind kind, List<Former> former) {
    this(kind, former, List.of());
  }

  /** An edit without former values. */
  public static Edit of(Kind kind) {
    return switch (kind) {
      case NONE -> NONE;
      case INSERT -> INSERT;
      case WHOLE -> WHOLE;
      case DELETE -> DELETE;
      default -> new Edit(kind, List.of());
    };
  }

  /** The same columns, with NULL for their former values. */
  public Edit withoutValues() {
    if (!hasValues()) {
      return this;
    }
    Former[] columns = new Former[former.size()];
    for (int i = 0; i < columns.length; i++) {
      columns[i] =
          new Former(former.get(i).column(), SqliteValue.Null.NULL, former.get(i).counter());
    }
    return new Edit(kind, List.of(columns), newKey);
  }

  /** Whether both are of one kind, and change the same columns in the same way. */
  public boolean hasColumnsOf(Edit other) {
    boolean same =
        kind == other.kind && former.size() == other.former.size() && newKey.equals(other.newKey);
    for (int i = 0; same && i < former.size(); i++) {
      Former one = former.get(i);
      Former two = other.former.get(i);
      same = one.column() == two.column() && one.counter() == two.counter();
    }
    return same;
  }

  private boolean hasValues() {
    for (int i = 0; i < former.size(); i++) {
      if (!(former.get(i).value() instanceof SqliteValue.Null)) {
        return true;
      }
    }
    return false;
  }

  public boolean isPatch() {
    return kind.compareTo(Kind.PATCH) >= 0;
  }

  /** Whether it ends the life of the row that was under the key. */
  public boolean replaces() {
    return kind == Kind.INSERT || kind == Kind.DELETE;
  }

  /** Whether the image's unique values are the resulting row's, whatever was under the key. */
  public boolean claims() {
    return kind != Kind.PATCH && kind != Kind.PATCH_KEEPING_UNIQUE;
  }

  /** Whether it is a patch that tells the row which its writer had before. */
  public boolean hasBeforeImage() {
    return isPatch() && kind != Kind.WHOLE_ADDING;
  }

  /**
   * Whether it is an insert that tells the values which its row had under a former key. It names at
   * least one column, and none as a counter.
   */
  public boolean hasMovedValues() {
    return kind == Kind.INSERT && !former.isEmpty() && !former.getFirst().counter();
  }

  /** Whether it is an update of which it is not known which columns it has changed. */
  public boolean isWhole() {
    return kind == Kind.WHOLE || kind == Kind.WHOLE_ADDING;
  }
}
