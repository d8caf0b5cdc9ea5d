package dev.marmot.sqlite;

import java.util.List;
import java.util.Optional;

/**
 * A row image that lost against a concurrent write: a function of the order log, so the same on
 * every node that knows the image. Immutable.
 *
 * @param position order log index at which it lost
 * @param losingOrigin node that wrote it, 0 when it is no longer known
 * @param now a tombstone of the row under the key that it has got, if it is {@link
 *     Reason#RENUMBERED} or {@link Reason#ORPHANED}; of the row that has its children, if it is
 *     {@link Reason#DISPLACED}; of the row itself, if it {@linkplain #isByRestore lost to a
 *     restore}
 */
public record Conflict(
    RowImage losing,
    int losingOrigin,
    int winningOrigin,
    long position,
    Reason reason,
    Optional<RowImage> now) {
  public Conflict {
    // The first counts of an insert are no lost columns.
    if (losing.edit().kind() == Edit.Kind.INSERT && !losing.edit().former().isEmpty()) {
      losing = losing.edited(Edit.INSERT, losing.over());
    }
  }

  /** An image that is in no table any more. */
  public Conflict(
      RowImage losing, int losingOrigin, int winningOrigin, long position, Reason reason) {
    this(losing, losingOrigin, winningOrigin, position, reason, Optional.empty());
  }

  /** The same with images that {@link #images} gave. */
  public static Conflict of(
      List<RowImage> images, int losingOrigin, int winningOrigin, long position, Reason reason) {
    return new Conflict(
        images.get(0),
        losingOrigin,
        winningOrigin,
        position,
        reason,
        images.stream().skip(1).findFirst());
  }

  /** An entry of the same writes with another image and reason. */
  public Conflict with(RowImage lost, Reason why) {
    return new Conflict(lost, losingOrigin, winningOrigin, position, why, now);
  }

  /** The {@link #now} of an entry whose row was added to the row under this key. */
  public static RowImage absorbing(RowImage key) {
    return key.keyOnly().edited(Edit.of(Edit.Kind.PATCH), false);
  }

  /** Whether another row has taken its key or UNIQUE value, so that its children went with it. */
  public boolean isDisplaced() {
    return reason == Reason.DISPLACED || reason == Reason.INSERTED_TWICE;
  }

  /** Whether its values are in another row. Only the entry of the node that added them says so. */
  public boolean isAbsorbed() {
    return now.filter(key -> key.edit().isPatch()).isPresent();
  }

  /** Whether the restore of another entry has replaced the image, on the winning node. */
  public boolean isByRestore() {
    return now.isPresent() && (reason == Reason.OVERWRITTEN || reason == Reason.DELETED);
  }

  /** The image that lost, and what tells the row's new key, if it has one. */
  public List<RowImage> images() {
    return now.map(row -> List.of(losing, row)).orElse(List.of(losing));
  }

  /** The columns whose values lost; none if the whole row did. */
  public List<String> lostColumns() {
    return losing.edit().former().stream()
        .map(former -> losing.shape().columns().get(former.column()))
        .toList();
  }

  /** Why an image lost. */
  public enum Reason {
    /** A concurrent write of the same row was ordered later. */
    OVERWRITTEN,
    /** Two nodes inserted different rows under the same key, and the other one stays. */
    INSERTED_TWICE,
    /** The row was deleted concurrently. */
    DELETED,
    /** A concurrent write took a value that a UNIQUE index allows only once. */
    DISPLACED,
    /**
     * A concurrent write of the same row was ordered later and says the same: of two effects the
     * row shows one.
     */
    EQUAL,
    /**
     * Its table, or a column with a value, was dropped at the same time. The image is the whole
     * row.
     */
    DROPPED,
    /**
     * No row, but a text of the schema: another schema change was made at the same time, and the
     * two do not go together.
     */
    SCHEMA,
    /**
     * Two nodes inserted different rows under the same key, and both stay: this one, which was
     * ordered later, has got another key.
     */
    RENUMBERED,
    /** Its node had not sent it when it lost the right to write, or never had that right. */
    ROLLED_BACK,
    /** The row that it references was deleted concurrently, or lost. */
    ORPHANED,
    /** Together with a concurrent write, these values violated a UNIQUE index or a CHECK. */
    UNDONE,
    /** Written by earlier versions: a local write that was not ordered yet stood in the way. */
    PENDING
  }
}
