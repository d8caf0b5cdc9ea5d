package dev.marmot.directory;

import java.io.IOException;

/** A database cannot be read at a commit now, because the application has locked it. */
final class BusyDatabaseException extends IOException {
  private static final long serialVersionUID = 1L;

  BusyDatabaseException(String path) {
    super(path + " is locked");
  }
}
