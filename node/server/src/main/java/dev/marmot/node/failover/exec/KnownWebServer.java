package dev.marmot.node.failover.exec;

import com.google.common.hash.Hashing;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers that a command runs behind a web server. It does not listen at that address itself, so
 * no stray copy of it does. Immutable.
 *
 * @param setup the address and the command, which may contain a secret
 */
record KnownWebServer(Path file, String setup) {
  private static final Logger log = LoggerFactory.getLogger(KnownWebServer.class);

  boolean isKnown() {
    return ProcessTable.read(file).equals(digest());
  }

  void remember(boolean behindWebServer) {
    try {
      if (!behindWebServer) {
        Files.deleteIfExists(file);
      } else if (!isKnown()) {
        Files.writeString(file, digest());
      }
    } catch (IOException e) {
      log.atWarn().setCause(e).log("cannot record whether the application is behind a web server");
    }
  }

  private String digest() {
    return Hashing.sha256().hashString(setup, StandardCharsets.UTF_8).toString();
  }
}
