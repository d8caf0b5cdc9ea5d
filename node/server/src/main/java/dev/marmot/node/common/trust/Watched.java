package dev.marmot.node.common.trust;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.marmot.node.common.text.TextFiles;
import dev.marmot.sqlite.FileFaults;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What some small files say, read again when they change. When they cannot be used, as while they
 * are being exchanged one by one, what they said before stays. Thread-safe.
 *
 * @param <T> what they say
 */
public final class Watched<T> {
  private static final Logger log = LoggerFactory.getLogger(Watched.class);
  private static final long LOOK_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final List<Path> files;
  private final Function<byte[], String> decoder;
  private final Function<List<String>, T> parser;

  @GuardedBy("this")
  private List<String> texts;

  @GuardedBy("this")
  private T value;

  @GuardedBy("this")
  private Optional<String> problem = Optional.empty();

  @GuardedBy("this")
  private long looked = System.nanoTime();

  /**
   * Reads them for the first time.
   *
   * @param parser gets their texts; throws as this does
   * @throws IllegalArgumentException when they cannot be used; says why, and nothing of their texts
   */
  Watched(List<Path> files, Function<List<String>, T> parser) {
    this(files, TextFiles::decode, parser);
  }

  Watched(List<Path> files, Function<byte[], String> decoder, Function<List<String>, T> parser) {
    this.decoder = decoder;
    this.files = List.copyOf(files);
    this.parser = parser;
    this.texts = files.stream().map(Watched::bytes).map(decoder).toList();
    this.value = parser.apply(texts);
  }

  /** What they said a second ago at most; the same object while they do not change. */
  public synchronized T get() {
    look();
    return value;
  }

  /** Why what they say now does not count; empty when it does. */
  public synchronized Optional<String> warning() {
    look();
    return problem.map(
        why ->
            "cannot use %s as it is now: %s; its previous content stays in use"
                .formatted(files.get(0), why));
  }

  /** The same after reading them now. */
  synchronized Optional<String> reload() {
    looked = System.nanoTime() - LOOK_NANOS;
    return warning();
  }

  @GuardedBy("this")
  private void look() {
    if (System.nanoTime() - looked < LOOK_NANOS) {
      return;
    }
    looked = System.nanoTime();
    try {
      List<String> now = files.stream().map(Watched::bytes).map(decoder).toList();
      if (!now.equals(texts)) {
        value = parser.apply(now);
        texts = now;
        log.atInfo().addKeyValue("files", files).log("read again");
      }
      problem = Optional.empty();
    } catch (IllegalArgumentException e) {
      if (problem.isEmpty()) {
        log.atWarn()
            .addKeyValue("files", files)
            .addKeyValue("reason", e.getMessage())
            .log("file not reloaded");
      }
      problem = Optional.of(String.valueOf(e.getMessage()));
    }
  }

  static String read(Path file) {
    return TextFiles.decode(bytes(file));
  }

  private static byte[] bytes(Path file) {
    try {
      return TextFiles.bytes(file, TextFiles.DEFAULT_MEBIBYTES);
    } catch (IOException e) {
      throw new IllegalArgumentException("cannot be read: " + FileFaults.advice(e), e);
    }
  }
}
