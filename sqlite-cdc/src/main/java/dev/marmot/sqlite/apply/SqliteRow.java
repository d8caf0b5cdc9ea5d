package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.ApplyTransaction.Held;
import dev.marmot.sqlite.ReplicaRow;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import java.util.Optional;

/**
 * What is kept beside the tables for one row; the table itself is the subclasses' affair. Confined
 * to the applier thread.
 */
abstract sealed class SqliteRow implements ReplicaRow permits TableRow, RowWithoutTable {
  final RowContext in;
  final OpenTransaction open;
  private final RowKey key;
  private final RowImage image;

  SqliteRow(RowContext in, RowKey key, RowImage image) {
    this.in = in;
    this.open = in.open();
    this.key = key;
    this.image = image;
  }

  final RowKey key() {
    return key;
  }

  @Override
  public final RowImage image() {
    return image;
  }

  @Override
  public final void skip() {
    open.run("note a skipped key", () -> in.kept().skipped().add(key));
  }

  @Override
  public final void unskip() {
    open.run("forget a skipped key", () -> in.kept().skipped().remove(key));
  }

  @Override
  public final Optional<RowImage> hidden() {
    return open.get("read shadowed rows", () -> in.kept().hidden().get(key));
  }

  @Override
  public final void hide() {
    open.run("remember a shadowed row", () -> in.kept().hidden().add(key, image));
  }

  @Override
  public final void unhide() {
    if (in.kept().hidden().any()) {
      open.run("forget a shadowed row", () -> in.kept().hidden().remove(key));
    }
  }

  @Override
  public final Optional<Held> held() {
    return in.kept().held().any()
        ? open.get("read rejected rows", () -> in.kept().held().get(image.table(), image.keyHash()))
        : Optional.empty();
  }

  @Override
  public void hold(int origin, String reason) {
    open.run("hold a row", () -> in.kept().held().add(image, origin, reason));
  }

  @Override
  public void unhold() {
    if (in.kept().held().any()) {
      open.run("forget a rejected row", () -> in.kept().held().remove(image));
    }
  }

  @Override
  public final void stillHeld(String reason) {
    open.run("hold a row", () -> in.kept().held().explain(image, reason));
  }
}
