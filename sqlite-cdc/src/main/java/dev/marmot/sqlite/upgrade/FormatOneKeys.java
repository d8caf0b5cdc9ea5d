package dev.marmot.sqlite.upgrade;

import com.dynatrace.hash4j.hashing.Hashing;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.schema.CanonicalKey;
import dev.marmot.sqlite.schema.NameIds;
import dev.marmot.sqlite.schema.Sql;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;

/**
 * Converts key hashes. Format 1 hashed a table's name with the canonical key; later formats hash
 * the table's id. Pure functions.
 */
public final class FormatOneKeys {
  private FormatOneKeys() {}

  /**
   * The image with the present hash of its key; unchanged if its hash is not of format 1.
   *
   * <p>The canonical key depends on collations, which an image does not name and whose table may be
   * missing here. The old hash identifies the right one among the candidates, so the result is the
   * same on every node.
   */
  public static RowImage convert(RowImage image) {
    List<List<byte[]>> forms = image.key().stream().map(CanonicalKey::possibleForms).toList();
    return canonical(image, forms, new byte[0])
        .map(
            key ->
                new RowImage(
                    image.shape(),
                    image.key(),
                    image.values(),
                    image.tombstone(),
                    image.over(),
                    CanonicalKey.keyHash(NameIds.table(image.table()), key),
                    image.inserted(),
                    image.resent(),
                    image.movable()))
        .orElse(image);
  }

  private static Optional<byte[]> canonical(RowImage image, List<List<byte[]>> rest, byte[] head) {
    if (rest.isEmpty()) {
      return Optional.of(head).filter(key -> oldHash(image.table(), key) == image.keyHash());
    }
    for (byte[] form : rest.get(0)) {
      byte[] longer = ByteBuffer.allocate(head.length + form.length).put(head).put(form).array();
      Optional<byte[]> found = canonical(image, rest.subList(1, rest.size()), longer);
      if (found.isPresent()) {
        return found;
      }
    }
    return Optional.empty();
  }

  /** The hash that format 1 gave a canonical key. */
  static long oldHash(String table, byte[] canonical) {
    byte[] name = Sql.fold(table).getBytes(StandardCharsets.UTF_8);
    ByteBuffer all = ByteBuffer.allocate(Integer.BYTES + name.length + canonical.length);
    return Hashing.xxh3_64()
        .hashBytesToLong(all.putInt(name.length).put(name).put(canonical).array());
  }
}
