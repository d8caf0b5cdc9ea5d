package dev.marmot.directory;

import dev.marmot.libc.CFunction;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** Watches whether the application could still write to the file systems of its directory. */
final class VolumeRoom {
  private static final long EVERY_MILLIS = 1_000;

  // A write that fails often gives back what it had taken, so a full volume keeps a remainder.
  private static final long FULL_BYTES = 1 << 20;
  private static final long FULL_INODES = 4;

  // A volume is low below these, and below a twentieth of its size.
  private static final long LOW_BYTES = 1L << 30;
  private static final long LOW_INODES = 10_000;
  private static final int LOW_SHARE = 20;

  private final ReplicaParts parts;
  private final Survey others;
  private long lookAt;
  private boolean offered;
  private boolean roomElsewhere;
  private Optional<String> warning = Optional.empty();

  /**
   * What statvfs(3) reports for an unprivileged user. Some file systems count no inodes. Immutable.
   */
  record Space(long bytes, long freeBytes, long inodes, long freeInodes, boolean readOnly) {
    static Space of(Path directory) throws IOException {
      long[] fields = new long[16];
      Libc.check(CFunction.STATVFS.call(directory, fields), directory);
      return new Space(
          fields[1] * fields[2], fields[1] * fields[4], fields[5], fields[7], (fields[9] & 1) != 0);
    }

    boolean isFull() {
      return readOnly || isBelow(FULL_BYTES, FULL_INODES);
    }

    private boolean isBelow(long someBytes, long someInodes) {
      return (bytes > 0 && freeBytes < someBytes) || (inodes > 0 && freeInodes < someInodes);
    }

    Optional<String> warning(Path directory) {
      if (readOnly) {
        return Optional.of("the volume of %s is read-only; check its disk".formatted(directory));
      } else if (!isFull()
          && !isBelow(
              Math.min(LOW_BYTES, bytes / LOW_SHARE), Math.min(LOW_INODES, inodes / LOW_SHARE))) {
        return Optional.empty();
      }
      return Optional.of(
          "the volume of %s is %s, with %,d MiB%s free; make room on it"
              .formatted(
                  directory,
                  isFull() ? "full" : "nearly full",
                  freeBytes >> 20,
                  inodes > 0 ? " and %,d inodes".formatted(freeInodes) : ""));
    }
  }

  VolumeRoom(ReplicaParts parts) {
    this.parts = parts;
    this.others = new Survey(parts);
  }

  void look() throws IOException {
    if (parts.now() < lookAt) {
      return;
    }
    lookAt = parts.now() + EVERY_MILLIS;
    boolean full = false;
    warning = Optional.empty();
    for (String path : parts.tree().volumes()) {
      if (!full && parts.tree().isDirectory(path)) {
        Space space = Space.of(parts.tree().resolve(path));
        if (!space.readOnly()
            || path.equals(FileTree.TOP)) { // a folder may be mounted so on purpose
          full = space.isFull();
          warning = space.warning(parts.tree().root().resolve(path)).or(() -> warning);
        }
      }
    }
    if (!full) {
      others.forget();
    }
    offered = !full && parts.host().isEligible();
    roomElsewhere =
        full
            && others.reports().values().stream()
                .anyMatch(other -> other.getHasRoom() && other.getComplete());
  }

  /** Whether this node could take over from one that is full. */
  boolean isOffered() {
    return offered;
  }

  /** Why another node should be the primary. If all are full, the application can still read. */
  Optional<String> shortage() {
    return warning.filter(why -> roomElsewhere);
  }

  Optional<String> warning() {
    return warning;
  }
}
