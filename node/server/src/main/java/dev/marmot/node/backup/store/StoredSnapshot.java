package dev.marmot.node.backup.store;

import dev.marmot.sqlite.schema.TablePatterns;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * What is known of a snapshot in a store besides its name; it lies there as JSON. Immutable.
 *
 * @param bytes of the SQLite file
 * @param checksum CRC-32C of it
 * @param excluded tables that did not replicate
 * @param directory whether the file is the backup of a directory
 * @param current whether it is in the layout of format 5, with dated folders and chunks
 * @param chunks in place of parts; for a directory they hold a {@code BackupSequence}
 * @param packed its parts or chunks, by their names below the history; earlier releases have
 *     recorded none
 * @param earlier the chunked snapshots that existed when it was written, by their names below the
 *     history; earlier releases have not recorded that
 */
record StoredSnapshot(
    long bytes,
    long checksum,
    TablePatterns excluded,
    boolean directory,
    boolean current,
    List<StoredChunk> chunks,
    Map<String, Packed> packed,
    Optional<List<String>> earlier) {
  /** Of all other fields; earlier releases have written none. */
  private static final String OWN_CHECKSUM = "self";

  private static final int FORMAT = 1;

  /** Keeps earlier releases from restoring a directory's backup as a database. */
  private static final int DIRECTORY_FORMAT = 2;

  /** Keeps them from restoring an older state, because they do not find the changes. */
  private static final int CURRENT_FORMAT = 3;

  /** By its name in the store. */
  Optional<Packed> packed(String name) {
    return Optional.ofNullable(packed.get(belowHistory(name)));
  }

  /** Whether one of its files can have this size in a listing; 0 stands for a missing file. */
  boolean fits(String name, long size) {
    return size != 0 && packed(name).filter(it -> it.bytes() != size).isEmpty();
  }

  /** {@link #earlier()} as files of its history. */
  Optional<List<StoredFile>> earlier(String history) {
    return earlier.map(
        names ->
            names.stream().flatMap(it -> StoredFile.parse(history + "/" + it).stream()).toList());
  }

  static String belowHistory(String name) {
    return name.substring(name.indexOf('/') + 1);
  }

  String json() {
    JsonObject files = new JsonObject();
    packed.forEach((name, it) -> files.put(name, it.bytes() + " " + it.checksum()));
    JsonObject json =
        new JsonObject()
            .put("format", current ? CURRENT_FORMAT : directory ? DIRECTORY_FORMAT : FORMAT)
            .put("bytes", bytes)
            .put("crc32c", checksum)
            .put("excluded", new JsonArray(excluded.globs()))
            .put("directory", directory)
            .put("chunks", new JsonArray(chunks.stream().map(StoredChunk::file).toList()))
            .put("packed", files);
    earlier.ifPresent(names -> json.put("earlier", new JsonArray(names)));
    return json.put(OWN_CHECKSUM, checksum(json)).encodePrettily();
  }

  private static long checksum(JsonObject json) {
    CRC32C checksum = new CRC32C();
    checksum.update(json.toBuffer().getBytes());
    return checksum.getValue();
  }

  /** The same as {@link #read}; also fails for a changed value, which a restore might survive. */
  static StoredSnapshot readIntact(String history, Path file) throws IOException {
    StoredSnapshot snapshot = read(history, file);
    JsonObject json = new JsonObject(Files.readString(file));
    if (json.remove(OWN_CHECKSUM) instanceof Number own && own.longValue() != checksum(json)) {
      throw new IOException("it is damaged");
    }
    return snapshot;
  }

  static StoredSnapshot read(String history, Path file) throws IOException {
    try {
      JsonObject json = new JsonObject(Files.readString(file));
      int format = json.getInteger("format", 0);
      if (format < FORMAT || format > CURRENT_FORMAT) {
        throw new IOException(
            "it has format %s and this version knows %d; use the version that wrote it"
                .formatted(json.getValue("format"), CURRENT_FORMAT));
      }
      return new StoredSnapshot(
          json.getLong("bytes", -1L),
          json.getLong("crc32c", -1L),
          TablePatterns.of(texts(json, "excluded")),
          json.getBoolean("directory", format == DIRECTORY_FORMAT),
          format == CURRENT_FORMAT,
          texts(json, "chunks").stream()
              .map(name -> StoredChunk.parse(history, name).orElseThrow(DecodeException::new))
              .toList(),
          packedFiles(json.getJsonObject("packed", new JsonObject())),
          Optional.of(texts(json, "earlier")).filter(names -> json.containsKey("earlier")));
    } catch (DecodeException | ClassCastException | NumberFormatException e) {
      throw new IOException("it is damaged", e);
    }
  }

  private static Map<String, Packed> packedFiles(JsonObject files) {
    Map<String, Packed> packed = new HashMap<>();
    files.forEach(
        file -> {
          String both = String.valueOf(file.getValue());
          int blank = both.indexOf(' ');
          packed.put(
              file.getKey(),
              new Packed(
                  Long.parseLong(both.substring(0, Math.max(0, blank))),
                  Long.parseLong(both.substring(blank + 1))));
        });
    return packed;
  }

  private static List<String> texts(JsonObject json, String field) {
    return json.getJsonArray(field, new JsonArray()).stream().map(String::valueOf).toList();
  }

  /** A damaged one counts, too, since a new snapshot is the remedy for both. */
  static boolean hasFormerLayout(Path file) {
    try {
      return !read("", file).current();
    } catch (IOException e) {
      return true;
    }
  }
}
