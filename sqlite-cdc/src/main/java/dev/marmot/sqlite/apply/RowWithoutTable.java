package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.WriteResult;
import dev.marmot.sqlite.schema.LockTables;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A row whose table does not replicate here, or is not there: nothing of it is pending or stored.
 * Confined to the applier thread.
 */
final class RowWithoutTable extends ReplicaRow {
  RowWithoutTable(RowContext in, RowImage image) {
    super(in, foreignKey(image), image);
  }

  /**
   * The key of an image that this node's schema has no row for: its hash is the same everywhere.
   */
  static RowKey foreignKey(RowImage image) {
    byte[] hash = ByteBuffer.allocate(Long.BYTES).putLong(image.keyHash()).array();
    return new RowKey(image.table(), hash);
  }

  @Override
  public OptionalLong pending() {
    return OptionalLong.empty();
  }

  @Override
  public void settle() {}

  @Override
  public boolean hasTable() {
    return false;
  }

  @Override
  public boolean hasUniqueIndexes() {
    return false;
  }

  @Override
  public Optional<RowImage> stored() {
    return Optional.empty();
  }

  @Override
  public void vacate() {}

  @Override
  public List<ReplicaRow> colliders() {
    return List.of();
  }

  @Override
  public WriteResult write() {
    return in.side().options().excluded().match(image().table())
            || LockTables.contains(image().table())
            || in.side().images().of(image()).isGone()
        ? WriteResult.Stored.STORED // written when it was wanted: nobody wants it any more
        : new WriteResult.Refused("there is no such table here, or it does not replicate");
  }

  @Override
  public void delete() {}

  @Override
  public void moveTo(RowImage there, long covered) {}

  @Override
  public void rekey(RowImage there) {}
}
