package dev.marmot.node.simulation;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;

/** What of a SQLite file survives a power loss. Confined to one thread. */
public record DurableCopy(Path file, Path copy) {
  public DurableCopy(Path file) {
    this(file, Path.of(file + ".synced"));
  }

  /**
   * All that is committed does from now on. Nobody writes meanwhile: file and WAL belong together.
   */
  public void keep() {
    copy(file, copy, "");
    copy(file, copy, "-wal");
  }

  /** The file as it was then; nobody has it open. */
  public void restore() {
    copy(copy, file, "");
    copy(copy, file, "-wal");
    copy(copy, file, "-shm"); // there is none: it is made from the WAL
  }

  /** One of the files that belong together takes the place of another; what is not there goes. */
  private static void copy(Path from, Path to, String suffix) {
    Path source = Path.of(from + suffix);
    Path target = Path.of(to + suffix);
    try {
      if (Files.exists(source)) {
        Files.copy(source, target, StandardCopyOption.REPLACE_EXISTING);
      } else {
        Files.deleteIfExists(target);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot copy " + source + " to " + target, e);
    }
  }
}
