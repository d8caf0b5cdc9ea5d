package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.Held;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.WriteResult;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A row of this node in an apply transaction, together with the image that came for it. The table
 * and the key are looked up once, when the transaction gives it out. Belongs to the transaction and
 * its thread.
 *
 * <p>{@link #vacate}, {@link #colliders} and {@link #delete} throw {@link
 * dev.marmot.sqlite.RowRefusedException} where SQLite refuses them for what the row holds; nothing
 * of that call is done then, and the transaction goes on.
 */
public abstract sealed class ReplicaRow permits TableRow, RowWithoutTable {
  final RowContext in;
  final OpenTransaction open;
  private final RowKey key;
  private final RowImage image;

  ReplicaRow(RowContext in, RowKey key, RowImage image) {
    this.in = in;
    this.open = in.open();
    this.key = key;
    this.image = image;
  }

  final RowKey key() {
    return key;
  }

  /** What came for the row. */
  public final RowImage image() {
    return image;
  }

  /** Marks that a foreign image was kept away from the pending key. */
  public final void skip() {
    open.run("note a skipped key", () -> in.kept().skipped().add(key));
  }

  public final void unskip() {
    open.run("forget a skipped key", () -> in.kept().skipped().remove(key));
  }

  /** What the order log has under a pending key: a tombstone if it has no row, empty if unknown. */
  public final Optional<RowImage> hidden() {
    return open.get("read shadowed rows", () -> in.kept().hidden().get(key));
  }

  /** The order log puts the image, or tombstone, under the key, which is pending. */
  public final void hide() {
    open.run("remember a shadowed row", () -> in.kept().hidden().add(key, image));
  }

  /** The key is not pending any more. */
  public final void unhide() {
    if (in.kept().hidden().any()) {
      open.run("forget a shadowed row", () -> in.kept().hidden().remove(key));
    }
  }

  /** The held image of the row. Held rows are told apart by {@link RowImage#keyHash}. */
  public final Optional<Held> held() {
    return in.kept().held().any()
        ? open.get("read rejected rows", () -> in.kept().held().get(image.table(), image.keyHash()))
        : Optional.empty();
  }

  /**
   * Keeps the image, with the reason; replaces an earlier one. What {@link #vacate} removed for it
   * comes back.
   */
  public void hold(int origin, String reason) {
    open.run("hold a row", () -> in.kept().held().add(image, origin, reason));
  }

  /** A newer image of the row is here, or the held one is stored: nothing is held for it. */
  public void unhold() {
    if (in.kept().held().any()) {
      open.run("forget a rejected row", () -> in.kept().held().remove(image));
    }
  }

  /** The held image cannot be stored yet; now for this reason. */
  public final void stillHeld(String reason) {
    open.run("hold a row", () -> in.kept().held().explain(image, reason));
  }

  /** Newest change log row of the key; empty when the key is not pending. */
  public abstract OptionalLong pending();

  /** The key is no longer pending: the change set that covers it is being applied. */
  public abstract void settle();

  /** Whether the table replicates here. */
  public boolean hasTable() {
    return true;
  }

  /** Whether writing rows of the table can collide on a secondary UNIQUE index. */
  public abstract boolean hasUniqueIndexes();

  /** Whether rows of the table are best written after all others of their change set. */
  public boolean isWrittenLast() {
    return false;
  }

  /** Whether tables that do not replicate follow the rows of its table. */
  public boolean isFollowedLocally() {
    return false;
  }

  /**
   * Tells those tables that the row which had the key has left it. Call {@link
   * ApplyTransaction#rowsHaveLeft} after the last such row.
   *
   * @param newKey empty if it is gone
   */
  public void left(List<SqliteValue> newKey) {}

  /** What stands under the key, in the shape of this node's schema. */
  public abstract Optional<RowImage> stored();

  /**
   * Takes the bytes of the large values that the image has left unchanged from the row that is
   * here; false if some are still missing.
   */
  public boolean findsValues() {
    return false;
  }

  /**
   * Makes room inside a change set (see {@code TableWriter}): removes what is stored if its unique
   * columns are going to change, and remembers its rowid for the {@link #write} that follows.
   */
  public abstract void vacate();

  /** Stored rows with another key that collide with the image on a secondary UNIQUE index. */
  public abstract List<ReplicaRow> colliders();

  /** Writes the image, whatever is stored. It must not collide (see {@link #colliders}). */
  public abstract WriteResult write();

  /** Removes what is stored, if anything is. */
  public abstract void delete();

  /**
   * The image is kept away from a pending row. That row takes its values in the columns that this
   * very transaction has added, and is sent again.
   */
  public void backfill() {}

  /**
   * A version of this row with the values that {@link #backfill} has just written. They are no
   * change of the application.
   */
  public RowImage backfilled(RowImage version) {
    return version;
  }

  /**
   * Whether a change of this file that is not ordered yet converts values of the table. Other nodes
   * convert the image step by step, which can give other values than the one step here.
   */
  public boolean isConvertedAhead() {
    return false;
  }

  /** Sends what this file has under the key again. It loses against every write it has not seen. */
  public void resend() {}

  /**
   * Settles the key if it is pending only because Marmot resends its row, which a foreign write
   * beats.
   *
   * @param covered own change log rows up to this one are applied in this transaction
   * @return the row to go on with; its image keeps this file's values of the columns it lacked
   */
  public Optional<ReplicaRow> overrideResend(long covered) {
    return Optional.empty();
  }

  /**
   * Gives the row another rowid, which is its key, with what is pending of it: nothing is stored
   * nor pending here afterwards.
   *
   * @param there an image with the new key, under which nothing is stored
   * @param covered change log rows behind this one say something newer of the row
   */
  public abstract void moveTo(RowImage there, long covered);

  /**
   * Whether SQLite has chosen the key for a row here that is not ordered yet.
   *
   * @param covered own change log rows up to this one are applied in this transaction
   */
  public boolean isNewAfter(long covered) {
    return false;
  }

  /** Like {@link #moveTo}, for a row of {@link ApplyTransaction#followKeys}. */
  public abstract void rekey(RowImage there);

  /** Sends what this transaction leaves under the key, as if the application had written it. */
  public void send() {}

  /**
   * Whether the image holds the key of another node's row, under which a pending row stands here
   * until it moves.
   */
  public boolean awaitsParent() {
    return false;
  }
}
