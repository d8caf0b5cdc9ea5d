package dev.marmot.sqlite;

import java.util.List;
import java.util.OptionalLong;
import java.util.function.UnaryOperator;

/**
 * The full row at the moment of capture, or a tombstone when there was none. Immutable.
 *
 * @param key values of the key columns (or the rowid), as stored in the row
 * @param values parallel to {@code shape.columns()}; empty for a tombstone
 * @param over the origin had kept a foreign image away from this key (pending or deferred), so it
 *     has not seen it: the row counts as concurrent with whatever stands there
 * @param keyHash hash of the table's name and the canonical key, the same on every node
 * @param inserted where it was written, the row was new. Without a before-image, its first change
 *     since the last capture was an INSERT; SQLite tells triggers no difference between INSERT and
 *     REPLACE of a row
 * @param resent no application wrote it since the last capture: Marmot sends a row that was there
 * @param movable SQLite chose its key when it was inserted since the last capture: if another node
 *     has given the key, too, the row gets another one
 * @param originRowid its rowid in the file of a single writer, where the table has another key;
 *     otherwise {@link #ANY_ROWID}
 * @param writtenMillis when an application wrote the row last, since 1970 by its origin's clock; 0
 *     if that is not known
 */
public record RowImage(
    TableShape shape,
    List<SqliteValue> key,
    List<SqliteValue> values,
    boolean tombstone,
    boolean over,
    long keyHash,
    boolean inserted,
    boolean resent,
    boolean movable,
    KeyOwnership ownership,
    Edit edit,
    long originRowid,
    long writtenMillis) {

  /** Each node chooses the rowid. */
  public static final long ANY_ROWID = Long.MIN_VALUE;

  /** Whose block had the key of an inserted row. */
  public enum KeyOwnership {
    /** The row may have been there before, or its table has no key blocks. */
    NONE,
    /** That of its origin. */
    OWN,
    /** That of another node. */
    FOREIGN;

    /** From the two flags on the wire. */
    public static KeyOwnership of(boolean own, boolean foreign) {
      return foreign ? FOREIGN : own ? OWN : NONE;
    }
  }

  /** An image whose rowid does not matter. */
  public RowImage(
      TableShape shape,
      List<SqliteValue> key,
      List<SqliteValue> values,
      boolean tombstone,
      boolean over,
      long keyHash,
      boolean inserted,
      boolean resent,
      boolean movable,
      KeyOwnership ownership,
      Edit edit) {
    this(
        shape, key, values, tombstone, over, keyHash, inserted, resent, movable, ownership, edit,
        ANY_ROWID, 0);
  }

  /** An image that does not say what was done to its row. */
  public RowImage(
      TableShape shape,
      List<SqliteValue> key,
      List<SqliteValue> values,
      boolean tombstone,
      boolean over,
      long keyHash,
      boolean inserted,
      boolean resent,
      boolean movable,
      KeyOwnership ownership) {
    this(
        shape, key, values, tombstone, over, keyHash, inserted, resent, movable, ownership,
        Edit.NONE);
  }

  /** An image of a table without key blocks. */
  public RowImage(
      TableShape shape,
      List<SqliteValue> key,
      List<SqliteValue> values,
      boolean tombstone,
      boolean over,
      long keyHash,
      boolean inserted,
      boolean resent,
      boolean movable) {
    this(
        shape, key, values, tombstone, over, keyHash, inserted, resent, movable, KeyOwnership.NONE);
  }

  /** An image of a row that was there before, or whose past is not known. */
  public RowImage(
      TableShape shape,
      List<SqliteValue> key,
      List<SqliteValue> values,
      boolean tombstone,
      boolean over,
      long keyHash) {
    this(shape, key, values, tombstone, over, keyHash, false, false, false);
  }

  /** The same content, without what is said of its past. */
  public RowImage plain() {
    return new RowImage(shape, key, values, false, false, keyHash);
  }

  /** The same, but a tombstone stays one. */
  public RowImage content() {
    return tombstone ? keyOnly() : plain();
  }

  /** The same with what its writer did, and whether that kept a foreign write away. */
  public RowImage edited(Edit how, boolean unseen) {
    return new RowImage(
        shape,
        key,
        values,
        tombstone,
        unseen,
        keyHash,
        inserted && !how.isPatch(),
        resent,
        movable,
        how.isPatch() ? KeyOwnership.NONE : ownership,
        how,
        originRowid,
        writtenMillis);
  }

  /** Whether it may stand for a row that was inserted and deleted before any node saw it. */
  public boolean isTransient() {
    return tombstone && (edit.isPatch() || (movable && edit.replaces()));
  }

  /** Whether its application has inserted it in place of a row that it had deleted. */
  public boolean reusesKey() {
    return edit.kind() == Edit.Kind.INSERT && !inserted && !resent && !movable;
  }

  /** The same with its values, and the former values of a patch, converted alike. */
  public RowImage converted(UnaryOperator<List<SqliteValue>> conversion) {
    RowImage after = with(conversion.apply(values));
    if (edit.former().isEmpty()) {
      return after;
    }
    List<SqliteValue> now = conversion.apply(RowPatches.before(this).values());
    return after.edited(
        new Edit(
            edit.kind(),
            edit.former().stream()
                .map(it -> new Edit.Former(it.column(), now.get(it.column()), it.counter()))
                .toList(),
            edit.newKey()),
        over);
  }

  /** A tombstone of the same row. */
  public RowImage keyOnly() {
    return new RowImage(shape, key, List.of(), true, false, keyHash);
  }

  /** The same under another key, which is one integer. */
  public RowImage under(long rowid, long newKeyHash) {
    return under(List.of(new SqliteValue.Int(rowid)), newKeyHash);
  }

  /**
   * The same under another key. What its origin kept away from the old one is not in its way there.
   */
  public RowImage under(List<SqliteValue> newKey, long newKeyHash) {
    return new RowImage(
        shape,
        newKey,
        values,
        tombstone,
        false,
        newKeyHash,
        inserted,
        resent,
        movable,
        ownership,
        edit,
        ANY_ROWID,
        writtenMillis);
  }

  /** The same with what is known of its key. */
  public RowImage numbered(boolean mayMove, KeyOwnership block) {
    return new RowImage(
        shape,
        key,
        values,
        tombstone,
        over,
        keyHash,
        inserted,
        resent,
        mayMove,
        block,
        edit,
        ANY_ROWID,
        writtenMillis);
  }

  /** The same with whether its key was free at its origin. */
  public RowImage inserted(boolean isNew) {
    return new RowImage(
        shape,
        key,
        values,
        tombstone,
        over,
        keyHash,
        isNew,
        resent,
        movable,
        ownership,
        edit,
        ANY_ROWID,
        writtenMillis);
  }

  /** The same, and its origin had seen nothing of what is under the key. */
  public RowImage unseeing() {
    return new RowImage(
        shape,
        key,
        values,
        tombstone,
        true,
        keyHash,
        inserted,
        resent,
        movable,
        ownership,
        edit,
        ANY_ROWID,
        writtenMillis);
  }

  /** The same with the time of its newest write. */
  public RowImage writtenAt(long millis) {
    return new RowImage(
        shape,
        key,
        values,
        tombstone,
        over,
        keyHash,
        inserted,
        resent,
        movable,
        ownership,
        edit,
        originRowid,
        millis);
  }

  /** The same with other values. Without any, a patch still names the columns that it changes. */
  public RowImage with(List<SqliteValue> other) {
    return new RowImage(
        shape,
        key,
        other,
        tombstone,
        over,
        keyHash,
        inserted,
        resent,
        movable,
        ownership,
        other.isEmpty() ? edit.withoutValues() : edit,
        originRowid,
        writtenMillis);
  }

  /** The key, where it is one integer. */
  public OptionalLong rowid() {
    return key.size() == 1 && key.get(0) instanceof SqliteValue.Int only
        ? OptionalLong.of(only.value())
        : OptionalLong.empty();
  }

  public String table() {
    return shape.table();
  }

  /** Whether both stand for the same row content: shape, key, values, tombstone. */
  public boolean sameContent(RowImage other) {
    return tombstone == other.tombstone
        && key.equals(other.key)
        && values.equals(other.values)
        && shape.equals(other.shape);
  }
}
