package dev.marmot.directory;

import java.io.IOException;

/** The directory no longer holds the application's data, so its content must not replicate. */
final class ReplacedDirectoryException extends IOException {
  private static final long serialVersionUID = 1L;

  ReplacedDirectoryException(String message) {
    super(message);
  }
}
