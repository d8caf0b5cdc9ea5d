package dev.marmot.sqlite;

import dev.marmot.sqlite.ApplyTransaction.Held;
import dev.marmot.sqlite.ApplyTransaction.WriteResult;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A row of this node in an apply transaction, together with the image that came for it. The table
 * and the key are looked up once, when the transaction gives it out. Belongs to the transaction and
 * its thread.
 *
 * <p>{@link #vacate}, {@link #colliders} and {@link #delete} throw {@link RowRefusedException}
 * where SQLite refuses them for what the row holds; nothing of that call is done then, and the
 * transaction goes on.
 */
public interface ReplicaRow {
  /** What came for the row. */
  RowImage image();

  // --- The key in the local change log.

  /** Newest change log row of the key; empty when the key is not pending. */
  OptionalLong pending();

  /** The key is no longer pending: the change set that covers it is being applied. */
  void settle();

  /** Marks that a foreign image was kept away from the pending key. */
  void skip();

  void unskip();

  // --- The row in its table.

  /** Whether the table replicates here. */
  default boolean hasTable() {
    return true;
  }

  /** Whether writing rows of the table can collide on a secondary UNIQUE index. */
  boolean hasUniqueIndexes();

  /** Whether rows of the table are best written after all others of their change set. */
  default boolean isWrittenLast() {
    return false;
  }

  /** What stands under the key, in the shape of this node's schema. */
  Optional<RowImage> stored();

  /**
   * Makes room inside a change set (docs/internals/sqlite.md#unique-values-that-change-hands):
   * removes what is stored if its unique columns are going to change, and remembers its rowid for
   * the {@link #write} that follows.
   */
  void vacate();

  /** Stored rows with another key that collide with the image on a secondary UNIQUE index. */
  List<ReplicaRow> colliders();

  /** Writes the image, whatever is stored. It must not collide (see {@link #colliders}). */
  WriteResult write();

  /** Removes what is stored, if anything is. */
  void delete();

  /**
   * The image is kept away from a pending row. That row takes its values in the columns that this
   * very transaction has added, and is sent again.
   */
  default void backfill() {}

  /**
   * A version of this row with the values that {@link #backfill} has just written. They are no
   * change of the application.
   */
  default RowImage backfilled(RowImage version) {
    return version;
  }

  /**
   * Whether a change of this file that is not ordered yet converts values of the table. Other nodes
   * convert the image step by step, which can give other values than the one step here.
   */
  default boolean isConvertedAhead() {
    return false;
  }

  /** Sends what this file has under the key again. It loses against every write it has not seen. */
  default void resend() {}

  /**
   * Settles the key if it is pending only because Marmot resends its row, which a foreign write
   * beats.
   *
   * @param covered own change log rows up to this one are applied in this transaction
   * @return the row to go on with; its image keeps this file's values of the columns it lacked
   */
  default Optional<ReplicaRow> overrideResend(long covered) {
    return Optional.empty();
  }

  /**
   * Gives the row another rowid, which is its key, with what is pending of it: nothing is stored
   * nor pending here afterwards.
   *
   * @param there an image with the new key, under which nothing is stored
   * @param covered change log rows behind this one say something newer of the row
   */
  void moveTo(RowImage there, long covered);

  /**
   * Whether SQLite has chosen the key for a row here that is not ordered yet.
   *
   * @param covered own change log rows up to this one are applied in this transaction
   */
  default boolean isNewAfter(long covered) {
    return false;
  }

  /** Like {@link #moveTo}, for a row of {@link ApplyTransaction#followKeys}. */
  default void rekey(RowImage there) {
    throw new UnsupportedOperationException(
        "cannot change a key: this store has no references in keys");
  }

  /** Sends what this transaction leaves under the key, as if the application had written it. */
  default void send() {}

  /**
   * Whether the image holds the key of another node's row, under which a pending row stands here
   * until it moves.
   */
  default boolean awaitsParent() {
    return false;
  }

  // --- What the order log has under a pending key.

  /** A tombstone when it has no row there; empty when that is not known. */
  Optional<RowImage> hidden();

  /** The order log puts the image, or tombstone, under the key, which is pending. */
  void hide();

  /** The key is not pending any more. */
  void unhide();

  // --- Images that this node cannot store.

  /** The held image of the row. Held rows are told apart by {@link RowImage#keyHash}. */
  Optional<Held> held();

  /**
   * Keeps the image, with the reason; replaces an earlier one. What {@link #vacate} removed for it
   * comes back.
   */
  void hold(int origin, String reason);

  /** A newer image of the row is here, or the held one is stored: nothing is held for it. */
  void unhold();

  /** The held image cannot be stored yet; now for this reason. */
  void stillHeld(String reason);
}
