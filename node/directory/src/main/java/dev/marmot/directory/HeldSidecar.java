package dev.marmot.directory;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * A sidecar that is opened at its first event, and can then be read after SQLite has deleted it.
 */
final class HeldSidecar implements Closeable {
  private final Path path;
  private @Nullable FileChannel file;

  HeldSidecar(Path path) {
    this.path = path;
  }

  Path path() {
    return path;
  }

  /** Null unless it is held. */
  @Nullable FileChannel file() {
    return file;
  }

  /**
   * Null if it is missing or empty. The creation of an empty file may not have raised its event
   * yet.
   */
  @Nullable FileChannel open() throws IOException {
    try {
      if (file == null && path.toFile().isFile()) {
        file = FileChannel.open(path, LinkOption.NOFOLLOW_LINKS);
        if (file.size() == 0) {
          close();
        }
      }
      return file;
    } catch (NoSuchFileException e) {
      return null;
    }
  }

  @Override
  public void close() throws IOException {
    FileChannel open = file;
    file = null;
    if (open != null) {
      open.close();
    }
  }
}
