package dev.marmot.directory;

import java.nio.file.Path;

/** The manifest cannot be read or written. */
final class ManifestException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  ManifestException(Path file, Exception cause) {
    super(
        "cannot use the manifest %s: %s; free space on its disk, or if it is damaged, stop this node and delete it"
            .formatted(file, cause.getMessage()),
        cause);
  }
}
