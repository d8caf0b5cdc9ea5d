package dev.marmot.raft.ratis.peer;

import java.io.IOException;

/**
 * Two ends of a connection do not trust each other. Trying again is futile until that is mended.
 */
final class DistrustException extends IOException {
  private static final long serialVersionUID = 1L;

  DistrustException(String why) {
    super(why);
  }

  DistrustException(String why, Throwable cause) {
    super(why, cause);
  }
}
