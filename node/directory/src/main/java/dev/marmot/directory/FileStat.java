package dev.marmot.directory;

import com.dynatrace.hash4j.hashing.Hashing;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/**
 * What {@code lstat} says about a path. Immutable.
 *
 * @param modified nanoseconds since 1970
 * @param changed the same for the inode's last change, which no program can set
 * @param specialMode the set-group-ID and sticky bits of a directory
 */
record FileStat(
    Type type,
    int mode,
    long length,
    long modified,
    long changed,
    long inode,
    int links,
    int uid,
    int gid,
    int specialMode) {
  /** In place of a stamp: the file has to be read to know what it holds. */
  static final long UNVERIFIED = 0;

  static final int SPECIAL = 03000;
  private static final int PERMISSIONS = 0777;
  private static final int TYPE = 0170000;

  enum Type {
    DIRECTORY,
    FILE,
    LINK,
    OTHER
  }

  static FileStat of(Path path) throws IOException {
    Map<String, Object> found =
        Files.readAttributes(
            path,
            "unix:mode,size,lastModifiedTime,ctime,ino,nlink,uid,gid",
            LinkOption.NOFOLLOW_LINKS);
    int mode = value(found, "mode", Integer.class);
    Type type =
        switch (mode & TYPE) {
          case 0040000 -> Type.DIRECTORY;
          case 0100000 -> Type.FILE;
          case 0120000 -> Type.LINK;
          default -> Type.OTHER;
        };
    return new FileStat(
        type,
        mode & PERMISSIONS,
        value(found, "size", Long.class),
        value(found, "lastModifiedTime", FileTime.class).to(TimeUnit.NANOSECONDS),
        value(found, "ctime", FileTime.class).to(TimeUnit.NANOSECONDS),
        value(found, "ino", Long.class),
        value(found, "nlink", Integer.class),
        value(found, "uid", Integer.class),
        value(found, "gid", Integer.class),
        type == Type.DIRECTORY ? mode & SPECIAL : 0);
  }

  static <T> T value(Map<String, Object> found, String name, Class<T> type) {
    return type.cast(Objects.requireNonNull(found.get(name)));
  }

  /** Changes when the path does; that of a directory does not follow its children. */
  long stamp() {
    var hash = Hashing.xxh3_64().hashStream().putString(type.name()).putInt(mode).putLong(inode);
    if (type != Type.DIRECTORY) {
      hash.putLong(length).putLong(modified).putLong(changed);
    }
    return hash.getAsLong() | 1;
  }

  /** How long ago it last changed. */
  Duration age() {
    return Duration.between(Instant.ofEpochSecond(0, changed), Instant.now());
  }

  /**
   * Whether any further write must change the stamp, although the file system's clock is coarse.
   */
  boolean isStampReliable() {
    boolean wholeSeconds = changed % TimeUnit.SECONDS.toNanos(1) == 0;
    return age().toMillis() > (wholeSeconds ? 2_000 : 20);
  }
}
