package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.Deferrals;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** The deferred keys of the write connection's file. Confined to one apply transaction. */
record SqliteDeferrals(RowContext in) implements Deferrals {
  private static RowKey key(ReplicaRow row) {
    return ((SqliteRow) row).key();
  }

  @Override
  public void shadow(ReplicaRow row, Optional<RowImage> seen) {
    row.hide();
    row.skip();
    seen.filter(it -> it.shape().equals(row.image().shape()))
        .ifPresent(
            it ->
                in.open()
                    .run(
                        "remember a shadowed row",
                        () -> in.kept().hidden().addSeen(key(row), row.image(), it.content())));
  }

  @Override
  public void add(ReplicaRow row, long position) {
    in.open().run("defer a row", () -> in.kept().parked().defer(key(row), row.image(), position));
  }

  @Override
  public void remove(ReplicaRow row) {
    if (mayExist()) {
      in.open().run("forget a deferred row", () -> in.kept().parked().remove(key(row)));
    }
  }

  @Override
  public boolean contains(ReplicaRow row) {
    return mayExist()
        && in.open().get("read deferred rows", () -> in.kept().parked().isDeferred(key(row)));
  }

  @Override
  public boolean mayExist() {
    return in.kept().parked().any();
  }

  @Override
  public long count() {
    return in.open().get("read deferred rows", in.kept().parked()::countDeferred);
  }

  @Override
  public long addApplied(int rows) {
    return in.side().merging().appliedSinceRetry().addAndGet(rows);
  }

  @Override
  public void retried() {
    in.side().merging().appliedSinceRetry().set(0);
  }

  @Override
  public OptionalLong oldest() {
    return in.open().get("read deferred rows", in.kept().parked()::oldestDeferred);
  }

  @Override
  public List<RowImage> keys() {
    return in.open().get("read deferred rows", in.kept().parked()::deferred);
  }

  @Override
  public List<RowImage> shadowed() {
    List<RowImage> keys = new ArrayList<>();
    in.open()
        .run("read shadowed rows", () -> in.kept().hidden().forEach(it -> keys.add(it.keyOnly())));
    return keys;
  }
}
