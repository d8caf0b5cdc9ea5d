package dev.marmot.node.archive;

import dev.marmot.sqlite.schema.TablePatterns;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * What is known of a snapshot in a store besides its name; it lies there as JSON. Immutable.
 *
 * @param bytes of the SQLite file
 * @param checksum CRC-32C of it
 * @param excluded tables that did not replicate
 * @param directory whether the file is the backup of a directory
 */
record StoredSnapshot(long bytes, long checksum, TablePatterns excluded, boolean directory) {
  private static final int FORMAT = 1;

  /** Keeps earlier releases from restoring a directory's backup as a database. */
  private static final int DIRECTORY_FORMAT = 2;

  String json() {
    return new JsonObject()
        .put("format", directory ? DIRECTORY_FORMAT : FORMAT)
        .put("bytes", bytes)
        .put("crc32c", checksum)
        .put("excluded", new JsonArray(excluded.globs()))
        .encodePrettily();
  }

  static StoredSnapshot read(Path file) throws IOException {
    try {
      JsonObject json = new JsonObject(Files.readString(file));
      int format = json.getInteger("format", 0);
      if (format != FORMAT && format != DIRECTORY_FORMAT) {
        throw new IOException(
            "it has format %s and this version knows %d; use the version that wrote it"
                .formatted(json.getValue("format"), DIRECTORY_FORMAT));
      }
      return new StoredSnapshot(
          json.getLong("bytes", -1L),
          json.getLong("crc32c", -1L),
          TablePatterns.of(
              json.getJsonArray("excluded", new JsonArray()).stream()
                  .map(String::valueOf)
                  .toList()),
          format == DIRECTORY_FORMAT);
    } catch (DecodeException | ClassCastException e) {
      throw new IOException("it is damaged", e);
    }
  }
}
