package dev.marmot.directory;

import dev.marmot.libc.CFunction;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * Gives a renamed or copied file the POSIX ACL that it would have if it had been written in place;
 * see acl(5). Both methods can change its mode, which the caller sets afterwards. Stateless.
 */
final class Acls {
  private static final String ACCESS = "system.posix_acl_access";
  private static final String DEFAULT = "system.posix_acl_default";
  private static final int MOST_BYTES = 64 << 10;
  private static final int ENODATA = 61;
  private static final int ENOTSUP = 95;

  private Acls() {}

  /** Replaces a file's ACL by that of another file. */
  static void copy(Path from, Path to) throws IOException {
    write(to, read(from, ACCESS));
  }

  /** Replaces a file's ACL by the one that a new file in a folder gets. */
  static void inherit(Path folder, Path file) throws IOException {
    write(file, read(folder, DEFAULT));
  }

  /** Empty if there is none. */
  private static byte[] read(Path path, String name) throws IOException {
    byte[] acl = new byte[MOST_BYTES];
    int length = CFunction.LGETXATTR.call(path, name, acl, acl.length);
    return Arrays.copyOf(acl, isAbsent(length) ? 0 : Libc.check(length, path));
  }

  private static void write(Path file, byte[] acl) throws IOException {
    int result =
        acl.length == 0
            ? CFunction.LREMOVEXATTR.call(file, ACCESS)
            : CFunction.LSETXATTR.call(file, ACCESS, acl, acl.length, 0);
    if (acl.length > 0 || !isAbsent(result)) {
      Libc.check(result, file);
    }
  }

  private static boolean isAbsent(int result) {
    return result == -ENODATA || result == -ENOTSUP;
  }
}
