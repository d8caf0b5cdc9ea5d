package dev.marmot.sqlite.file.db;

import dev.marmot.libc.CFunction;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Moves a file so that it has the group and the ACL of a new file in its folder. Stateless. */
public final class InheritedRights {
  private static final Logger log = LoggerFactory.getLogger(InheritedRights.class);
  private static final int MOST_ACL_BYTES = 64 << 10;

  private InheritedRights() {}

  /**
   * Moves a file that no SQLite of this process has open to a free path, where it is private. It is
   * copied if a rename would give it other rights.
   */
  public static Path move(Path from, Path to) throws IOException {
    if (adopt(from, PrivateFiles.create(to))) {
      return Files.move(from, to, StandardCopyOption.REPLACE_EXISTING);
    }
    try (OutputStream out = Files.newOutputStream(to, LinkOption.NOFOLLOW_LINKS)) {
      Files.copy(from, out);
    }
    Files.delete(from);
    return to;
  }

  /** Returns whether the file now has the rights of the model. */
  private static boolean adopt(Path file, Path model) throws IOException {
    FileAccess wanted = FileAccess.of(model);
    try {
      Files.setAttribute(file, "unix:mode", wanted.mode());
      Files.setAttribute(file, "unix:gid", wanted.gid());
      return CFunction.LGETXATTR.exists() && Arrays.equals(acl(file), acl(model));
    } catch (FileSystemException e) {
      log.atDebug().setCause(e).log("copying a file, so that it inherits from its folder");
      return false;
    }
  }

  /** Empty if it has none. */
  private static byte[] acl(Path file) {
    byte[] acl = new byte[MOST_ACL_BYTES];
    int length = CFunction.LGETXATTR.call(file, "system.posix_acl_access", acl, acl.length);
    return Arrays.copyOf(acl, Math.max(0, length));
  }
}
