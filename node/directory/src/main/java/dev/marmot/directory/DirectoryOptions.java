package dev.marmot.directory;

import java.nio.file.Path;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * What a node is told about its directory. Immutable.
 *
 * @param root the application's directory
 * @param home a directory for the manifest and for what is set aside, outside the root
 * @param seed the node whose files a new cluster takes where they differ; 0 for none
 * @param largeBytes from this size on, files and their changes travel beside the Raft logs
 * @param millis a clock that setting the time of day does not move
 */
public record DirectoryOptions(
    int self,
    Path root,
    Path home,
    Exclusions excluded,
    int seed,
    long largeBytes,
    LongSupplier millis,
    Set<DirectoryRule> leftOut) {
  public static final long LARGE_BYTES = 4 << 20;

  long now() {
    return millis.getAsLong();
  }

  boolean follows(DirectoryRule rule) {
    return !leftOut.contains(rule);
  }
}
