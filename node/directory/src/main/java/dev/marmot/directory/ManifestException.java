package dev.marmot.directory;

/** A manifest, or the backup that holds one, cannot be read or written. */
final class ManifestException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  ManifestException(String message, Exception cause) {
    super(message, cause);
  }
}
