package dev.marmot.sqlite.file.db;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;

/**
 * Owner, group and mode of a file or directory. Reading and changing them opens no descriptor, so
 * SQLite keeps its locks. Immutable.
 */
record FileAccess(int uid, int gid, int mode) {
  private static final int STICKY = 01000;

  static FileAccess of(Path path) throws IOException {
    Map<String, Object> found = Files.readAttributes(path, "unix:uid,gid,mode");
    return new FileAccess(
        number(found, "uid"), number(found, "gid"), number(found, "mode") & 07777);
  }

  private static int number(Map<String, Object> attributes, String name) {
    return (Integer) Objects.requireNonNull(attributes.get(name));
  }

  boolean groupWrites() {
    return (mode & 020) != 0;
  }

  /** Whether every user may write it; for a directory, also replace the files of other users. */
  boolean allWrite() {
    return (mode & 02) != 0 && (mode & STICKY) == 0;
  }

  /** A directory like {@code /tmp}, whose owner says nothing about who uses its files. */
  boolean isScratch() {
    return (mode & 02) != 0 && (mode & STICKY) != 0;
  }

  /** For a directory: the access to a database that every user of the directory can write. */
  FileAccess forNewDatabase() {
    return new FileAccess(
        uid, gid, allWrite() ? 0666 : groupWrites() && !isScratch() ? 0660 : 0600);
  }

  /** Gives a file this mode and, as far as the user is permitted to, this group and owner. */
  void applyTo(Path file, UnixUser self) throws IOException {
    FileAccess now = of(file);
    if (!self.isRoot() && now.uid != self.uid()) {
      return;
    }
    // The group comes first, so that the new mode never opens the file to the former group.
    boolean groupMatters = (mode & 070) != 0 || (self.isRoot() && uid != 0);
    if (now.gid != gid && groupMatters && self.mayAssign(gid)) {
      Files.setAttribute(file, "unix:gid", gid, LinkOption.NOFOLLOW_LINKS);
    }
    if ((now.mode & 0777) != (mode & 0777)) {
      Files.setAttribute(file, "unix:mode", mode & 0777);
    }
    if (now.uid != uid && self.isRoot()) {
      Files.setAttribute(file, "unix:uid", uid, LinkOption.NOFOLLOW_LINKS);
    }
  }

  @Override
  public String toString() {
    return "owner %d, group %d, mode %04o".formatted(uid, gid, mode);
  }
}
