package dev.marmot.sqlite;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The keys under which the file has not taken the ordered row, which is {@linkplain ReplicaRow#hide
 * shadowed} meanwhile (docs/internals/merging.md#the-file-follows). Belongs to one apply
 * transaction.
 */
public interface Deferrals {
  /**
   * Keeps the row's image, with its edit, as the ordered row under its key.
   *
   * @param seen what the local row is based on; empty if that is not known
   */
  void shadow(ReplicaRow row, Optional<RowImage> seen);

  /** A key that is deferred already keeps its position. */
  void add(ReplicaRow row, long position);

  void remove(ReplicaRow row);

  boolean contains(ReplicaRow row);

  /** False if there is none; quick. */
  boolean mayExist();

  long count();

  /** Counts applied rows, and returns their number since {@link #retried}. */
  long addApplied(int rows);

  void retried();

  /** The position of the key that was deferred first. */
  OptionalLong oldest();

  /** As tombstones. */
  List<RowImage> keys();

  /** The same for all shadowed rows, also those that are not deferred. */
  List<RowImage> shadowed();

  /** Defers the image of a key that is not pending, and keeps what is stored meanwhile. */
  default void defer(ReplicaRow row, long position) {
    shadow(row, Optional.of(row.stored().orElse(row.image().keyOnly())));
    add(row, position);
  }
}
