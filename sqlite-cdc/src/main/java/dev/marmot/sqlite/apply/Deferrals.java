package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.RowImage;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The keys under which the file has not taken the ordered row, which is {@linkplain ReplicaRow#hide
 * shadowed} meanwhile (docs/internals/merging.md#the-file-follows). Belongs to one apply
 * transaction.
 */
public record Deferrals(RowContext in) {

  /**
   * Keeps the row's image, with its edit, as the ordered row under its key.
   *
   * @param seen what the local row is based on; empty if that is not known
   */
  public void shadow(ReplicaRow row, Optional<RowImage> seen) {
    row.skip();
    Optional<RowImage> base = seen.filter(it -> it.shape().equals(row.image().shape()));
    if (base.isEmpty()) {
      row.hide();
      return;
    }
    in.open()
        .run(
            "remember a shadowed row",
            () -> in.kept().hidden().addSeen(row.key(), row.image(), base.get().content()));
  }

  /** A key that is deferred already keeps its position. */
  public void add(ReplicaRow row, long position) {
    in.open().run("defer a row", () -> in.kept().parked().defer(row.key(), row.image(), position));
  }

  public void remove(ReplicaRow row) {
    if (mayExist()) {
      in.open().run("forget a deferred row", () -> in.kept().parked().remove(row.key()));
    }
  }

  public boolean contains(ReplicaRow row) {
    return mayExist()
        && in.open().get("read deferred rows", () -> in.kept().parked().isDeferred(row.key()));
  }

  /** False if there is none; quick. */
  public boolean mayExist() {
    return in.kept().parked().any();
  }

  /** False if no ordered row has left a deferred key for another one; quick. */
  public boolean mayHaveMoves() {
    return in.kept().hidden().mayHaveMoves();
  }

  /** The shadowed rows that name a new key. */
  public List<RowImage> moves() {
    List<RowImage> moves = in.side().merging().scratch().list();
    in.open().run("read shadowed rows", () -> in.kept().hidden().forEachMove(moves::add));
    return moves;
  }

  public long count() {
    return in.open().get("read deferred rows", in.kept().parked()::countDeferred);
  }

  /** Counts applied rows, and returns their number since {@link #retried}. */
  public long addApplied(int rows) {
    return in.side().merging().appliedSinceRetry().addAndGet(rows);
  }

  public void retried() {
    in.side().merging().appliedSinceRetry().set(0);
  }

  /** The position of the key that was deferred first. */
  public OptionalLong oldest() {
    return in.open().get("read deferred rows", in.kept().parked()::oldestDeferred);
  }

  /** As tombstones. */
  public List<RowImage> keys() {
    List<RowImage> keys = in.side().merging().scratch().list();
    in.open().run("read deferred rows", () -> in.kept().parked().deferred(keys::add));
    return keys;
  }

  /** The same for all shadowed rows, also those that are not deferred. */
  public List<RowImage> shadowed() {
    List<RowImage> keys = in.side().merging().scratch().list();
    in.open()
        .run("read shadowed rows", () -> in.kept().hidden().forEach(it -> keys.add(it.keyOnly())));
    return keys;
  }

  /** Defers the image of a key that is not pending, and keeps what is stored meanwhile. */
  public void defer(ReplicaRow row, long position) {
    shadow(row, Optional.of(row.stored().orElse(row.image().keyOnly())));
    add(row, position);
  }
}
