package dev.marmot.node.backup.store;

import java.time.Instant;
import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Content that the snapshots of a history share. The time of its upload is part of its name, so no
 * name is ever written twice, nor deleted and then written. Immutable.
 *
 * @param file below the folder of the chunks: {@code HA/SH_MILLIS.SUFFIX}
 */
public record StoredChunk(String history, String file) {
  private static final String FOLDER = "/chunks/";
  private static final Pattern FILE =
      Pattern.compile("[0-9a-f]{2}/[0-9a-f]{30}_\\d{1,15}\\.[.a-z]+");

  static Optional<StoredChunk> parse(String history, String file) {
    return FILE.matcher(file).matches()
        ? Optional.of(new StoredChunk(history, file))
        : Optional.empty();
  }

  /** Empty for any other name in a store. */
  static Optional<StoredChunk> parse(String name) {
    String[] both = name.split(FOLDER, 2);
    return both.length == 2 && !both[0].contains("/") ? parse(both[0], both[1]) : Optional.empty();
  }

  static String content(byte[] hash) {
    return HexFormat.of().formatHex(hash, 0, 1) + "/" + HexFormat.of().formatHex(hash, 1, 16);
  }

  String content() {
    return file.substring(0, file.indexOf('_'));
  }

  Instant time() {
    return Instant.ofEpochMilli(
        Long.parseLong(file.substring(file.indexOf('_') + 1, file.indexOf('.'))));
  }

  String name() {
    return history + FOLDER + file;
  }
}
