package dev.marmot.node.common.trust;

import dev.marmot.node.common.text.TextFiles;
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
    return new Watched<>(List.of(file), SecretText::decode, texts -> parse(texts.get(0)));
  }

  /** The same of a text that never changes. */
  public static Watched<List<byte[]>> fixed(String text) {
    return new Watched<>(List.of(), none -> parse(text));
  }

  /** A secret of random bytes may start as UTF-16 does, and must remain the same secret. */
  private static String decode(byte[] bytes) {
    String plain = new String(bytes, StandardCharsets.UTF_8);
    return isValid(lines(plain)) ? plain : TextFiles.decode(bytes);
  }

  private static List<String> lines(String text) {
    return text.replace("\uFEFF", "")
        .lines()
        .map(String::strip)
        .filter(line -> !line.isEmpty())
        .toList();
  }

  private static boolean isValid(List<String> lines) {
    return !lines.isEmpty()
        && lines.stream().noneMatch(line -> line.length() < LEAST || line.contains(" "));
  }

  private static List<byte[]> parse(String text) {
    List<String> lines = lines(text);
    if (!isValid(lines)) {
      throw new IllegalArgumentException(
          "must have at least %d characters and no blank; make one with `openssl rand -hex 32`"
              .formatted(LEAST));
    }
    return lines.stream().map(line -> line.getBytes(StandardCharsets.UTF_8)).toList();
  }
}
