package dev.marmot.directory;

import dev.marmot.proto.v1.FileEntry;
import java.util.ArrayList;
import java.util.List;

/** How large a directory may be (docs/concepts/directories.md#limits). Stateless. */
final class DirectoryLimits {
  /** The places of a cut's pieces must fit one entry of the order log. */
  static final long CUT_BYTES = 16L << 30;

  /** With SQLite's smallest pages, the number of a block still fits an int. */
  static final long FILE_BYTES = 1000L << 30;

  /** A comparison of all paths has each of them on the heap. */
  static final long PATHS = Math.max(500_000, Runtime.getRuntime().maxMemory() / 512);

  private static final int WARNING_PERCENT = 80;

  private DirectoryLimits() {}

  static String tooLarge(String what, long limit) {
    return "%s exceeds the limit of %,d GiB; add large files to --exclude, or keep them elsewhere"
        .formatted(what, limit >> 30);
  }

  static String tooMany(String verb) {
    return "%s the limit of %,d files and directories; add some to --exclude, or raise -Xmx in MARMOT_JAVA_OPTS on all servers"
        .formatted(verb, PATHS);
  }

  /** Names the limits that are near. A database counts as one change, since VACUUM rewrites it. */
  static List<String> warnings(Manifest manifest) {
    List<String> warnings = new ArrayList<>();
    if (manifest.entries() > near(PATHS)) {
      warnings.add(tooMany("the directory is near"));
    }
    for (Manifest.Item item : manifest.longerThan(near(CUT_BYTES))) {
      if (item.entry().getLength() > near(FILE_BYTES)) {
        warnings.add(
            "%s is near the limit of %,d GiB for a file; split it, or add it to --exclude"
                .formatted(item.path(), FILE_BYTES >> 30));
      } else if (item.kind() == FileEntry.Kind.DATABASE) {
        warnings.add(
            "rewriting all of %s, as VACUUM does, can exceed the limit of %d GiB for one change; use smaller transactions"
                .formatted(item.path(), CUT_BYTES >> 30));
      }
    }
    return warnings;
  }

  private static long near(long limit) {
    return limit / 100 * WARNING_PERCENT;
  }
}
