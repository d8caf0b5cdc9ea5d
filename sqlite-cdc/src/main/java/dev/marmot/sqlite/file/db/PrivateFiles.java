package dev.marmot.sqlite.file.db;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.util.Collections;
import java.util.Set;

/** Files and directories that no other user of the machine may look into. Stateless. */
public final class PrivateFiles {
  private static final Set<PosixFilePermission> FILE = PosixFilePermissions.fromString("rw-------");
  private static final Set<PosixFilePermission> DIRECTORY =
      PosixFilePermissions.fromString("rwx------");

  private PrivateFiles() {}

  /** Makes a new, empty file. */
  public static Path create(Path file) throws IOException {
    return Files.createFile(file, PosixFilePermissions.asFileAttribute(FILE));
  }

  /** Copies a file that no SQLite of this process has open into a new one. */
  public static void copy(Path from, Path to) throws IOException {
    try (OutputStream out = Files.newOutputStream(create(to))) {
      Files.copy(from, out);
    }
  }

  /**
   * Makes a directory if need be, and closes it to others.
   *
   * @throws IOException when it belongs to another user, who could open it again
   */
  public static void directory(Path directory) throws IOException {
    Files.createDirectories(directory);
    // Java does not say as whom it runs; a file that it makes does.
    Path probe = directory.resolve("owner");
    Files.deleteIfExists(probe);
    UserPrincipal self = Files.getOwner(create(probe));
    Files.delete(probe);
    UserPrincipal owner = Files.getOwner(directory);
    if (!owner.equals(self)) {
      throw new OfAnotherUser(
          "it belongs to user %s, and this is %s; run as %1$s, or chown -R it"
              .formatted(owner, self));
    }
    Files.setPosixFilePermissions(directory, DIRECTORY);
  }

  /** Where the group may write to a file's directory, it may also write to the file. */
  public static void shareAsItsDirectory(Path file) throws IOException {
    Set<PosixFilePermission> around =
        Files.getPosixFilePermissions(file.toAbsolutePath().resolveSibling(""));
    boolean shared = around.contains(PosixFilePermission.GROUP_WRITE);
    Files.setPosixFilePermissions(
        file, shared ? PosixFilePermissions.fromString("rw-rw----") : FILE);
  }

  /** Whether the mode of a file lets everybody read or write it. */
  public static boolean isPublic(Path file) {
    try {
      return !Collections.disjoint(
          Files.getPosixFilePermissions(file),
          Set.of(PosixFilePermission.OTHERS_READ, PosixFilePermission.OTHERS_WRITE));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** A directory that is not this user's. */
  public static final class OfAnotherUser extends IOException {
    private static final long serialVersionUID = 1L;

    OfAnotherUser(String why) {
      super(why);
    }
  }
}
