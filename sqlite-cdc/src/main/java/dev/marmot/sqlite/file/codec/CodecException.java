package dev.marmot.sqlite.file.codec;

/**
 * Rows that cannot be put into bytes, or bytes that are not rows. Trying again does not help: the
 * same input fails in the same way.
 */
public final class CodecException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public CodecException(String message) {
    super(message);
  }

  public CodecException(String message, Throwable cause) {
    super(message, cause);
  }
}
