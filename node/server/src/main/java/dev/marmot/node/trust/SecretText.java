package dev.marmot.node.trust;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;

/** The cluster secret as operators write it: one on each line. Pure but for the file. */
public final class SecretText {
  /** Whoever has seen one handshake can try guesses at home, as fast as he likes. */
  private static final int LEAST = 24;

  private SecretText() {}

  /**
   * Reads a file, again whenever it changes.
   *
   * @throws IllegalArgumentException when it cannot be used; says why
   */
  public static Watched<List<byte[]>> watch(Path file) {
    return new Watched<>(List.of(file), texts -> parse(texts.get(0)));
  }

  /** The same of a text that never changes. */
  public static Watched<List<byte[]>> fixed(String text) {
    return new Watched<>(List.of(), none -> parse(text));
  }

  private static List<byte[]> parse(String text) {
    List<String> lines =
        text.replace("\uFEFF", "")
            .lines()
            .map(String::strip)
            .filter(line -> !line.isEmpty())
            .toList();
    if (lines.isEmpty()
        || lines.stream().anyMatch(line -> line.length() < LEAST || line.contains(" "))) {
      throw new IllegalArgumentException(
          "must have at least %d characters and no blank; make one with `openssl rand -hex 32`"
              .formatted(LEAST));
    }
    return lines.stream().map(line -> line.getBytes(StandardCharsets.UTF_8)).toList();
  }
}
