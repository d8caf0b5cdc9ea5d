package dev.marmot.sqlite.file.kept;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.file.codec.ChangeSetCodec;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.ValueBytes;
import dev.marmot.sqlite.schema.Sql;
import java.util.List;

/** How images and keys stand in the tables of this package. Pure functions. */
public final class Images {
  private Images() {}

  static byte[] bytes(RowImage image) {
    return bytes(List.of(image));
  }

  static byte[] bytes(List<RowImage> images) {
    return ChangeSetCodec.encode(images);
  }

  /** For rows that outlast the files of their large values, as far as they fit the heap. */
  static byte[] withValues(List<RowImage> images) {
    return bytes(
        images.stream().map(it -> ValueBytes.inMemory(it, ValueBytes.MAX_ROW_BYTES)).toList());
  }

  public static RowImage of(byte[] bytes) {
    return ChangeSetCodec.decode(bytes).get(0);
  }

  /** Binds the first two parameters: the table's name, whatever its case, and the key. */
  static Query bind(Query query, RowKey key) {
    return query.bind(1, Sql.fold(key.table())).bind(2, key.canonical());
  }
}
