package dev.marmot.sqlite.file.db;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the database and its {@code -wal} and {@code -shm} files writable for the application when
 * Marmot runs as another user. Stateless.
 *
 * <p>SQLite creates those two files with the database's mode. Only as root does it also copy the
 * owner and group (robustFchown in os_unix.c). The application's user is taken to be the owner of
 * the database or a member of its group. Before there is a database, its directory stands in.
 */
public final class Ownership {
  private static final Logger log = LoggerFactory.getLogger(Ownership.class);
  private static final List<String> WAL_FILES = List.of("-wal", "-shm");

  private Ownership() {}

  /**
   * A way in which this process could lock the application out, or is locked out itself.
   *
   * @param certain false if it depends on a fact that Marmot cannot see
   */
  public record Risk(boolean certain, String what, String advice) {}

  /**
   * Logs a possible lockout and refuses a certain one. The database need not exist.
   *
   * @throws DatabaseFileException with the cause and the remedy
   */
  public static void check(Path database) throws IOException {
    Optional<Risk> found = risk(database);
    if (found.isEmpty()) {
      return;
    }
    String text = found.get().what() + "; " + found.get().advice();
    if (found.get().certain()) {
      throw new DatabaseFileException("cannot use " + database + ": " + text);
    }
    log.atWarn().addKeyValue("reason", text).log("check the application's access to the database");
  }

  /** The risk if a node runs on this database as the user of this process. */
  public static Optional<Risk> risk(Path database) throws IOException {
    Optional<UnixUser> self = UnixUser.current();
    if (self.isEmpty() || !Files.isDirectory(directory(database))) {
      return Optional.empty();
    }
    return risk(database, self.get(), Path.of("/etc"));
  }

  static Optional<Risk> risk(Path database, UnixUser self, Path etc) throws IOException {
    if (!Files.exists(database)) {
      return shared(directory(database), self, etc);
    }
    Path real = database.toRealPath();
    Optional<Risk> shared = shared(real, self, etc);
    if (shared.filter(Risk::certain).isPresent()) {
      return shared;
    }
    Optional<Risk> wal = unwritableWal(real);
    Optional<Risk> owner = closedToDirectoryOwner(real);
    return wal.or(() -> shared).or(() -> owner);
  }

  /** Whether the users of a file or directory can write the files that this process creates. */
  private static Optional<Risk> shared(Path path, UnixUser self, Path etc) throws IOException {
    FileAccess access = FileAccess.of(path);
    if (access.isScratch()) {
      return risk(
          false,
          "all users share %s, so only user %d can open a database that Marmot creates there"
              .formatted(path, self.uid()),
          "if the application runs as another user, use a directory that it owns");
    }
    if (self.isRoot() || access.allWrite()) {
      return Optional.empty();
    }
    String found = "%s has %s, and Marmot runs as user %d".formatted(path, access, self.uid());
    boolean member = self.mayAssign(access.gid());
    if (access.uid() == self.uid() || access.uid() == 0) {
      return member || !access.groupWrites() || access.gid() == 0
          ? Optional.empty()
          : risk(
              false,
              found + " outside that group, whose members cannot write the files that it creates",
              "if the application runs as another user, add Marmot's user to the group");
    }
    String asOwner = "run Marmot as user " + access.uid();
    if (!member || !access.groupWrites()) {
      return risk(
          true,
          found + ", so the two users cannot write each other's files",
          asOwner + ", or let a group of both users write the database and its directory");
    }
    Optional<Boolean> ownerIsMember = UnixUser.isMember(etc, access.uid(), access.gid());
    return ownerIsMember.orElse(false)
        ? Optional.empty()
        : risk(
            ownerIsMember.isPresent(),
            found
                + (ownerIsMember.isPresent()
                    ? ": the owner is not in that group, so it"
                    : ": unless the owner is in that group, it")
                + " cannot write the files that Marmot creates",
            "%s, or add that user to group %d".formatted(asOwner, access.gid()));
  }

  /** SQLite would open them read-only, and fail at the first write. */
  private static Optional<Risk> unwritableWal(Path database) throws IOException {
    for (String suffix : WAL_FILES) {
      Path file = Path.of(database + suffix);
      if (Files.isWritable(database) && Files.exists(file) && !Files.isWritable(file)) {
        return risk(
            true,
            "Marmot cannot write %s, which has %s".formatted(file, FileAccess.of(file)),
            "give the -wal and -shm files the database's group and mode, and run `chmod g+s %s`"
                    .formatted(directory(database))
                + " so that new ones inherit the group");
      }
    }
    return Optional.empty();
  }

  private static Optional<Risk> closedToDirectoryOwner(Path database) throws IOException {
    FileAccess file = FileAccess.of(database);
    int owner = FileAccess.of(directory(database)).uid();
    return owner == 0 || owner == file.uid() || file.groupWrites() || file.allWrite()
        ? Optional.empty()
        : risk(
            false,
            "%s has %s, so user %d, who owns its directory, cannot write it"
                .formatted(database, file, owner),
            "if the application runs as that user, run `chown %d %s`".formatted(owner, database));
  }

  /**
   * Gives a new database the owner and group of its directory, as far as this user may, and a mode
   * that lets everyone who can write the directory write the file.
   *
   * @throws DatabaseFileException if the owner of the directory could not write it
   */
  public static void assignNew(Path file) throws IOException {
    Path directory = directory(file);
    FileAccess created = FileAccess.of(file);
    UnixUser self = UnixUser.current().orElseGet(() -> UnixUser.creatorOf(created));
    Optional<Risk> refusal = shared(directory, self, Path.of("/etc")).filter(Risk::certain);
    if (refusal.isPresent()) {
      throw new DatabaseFileException(
          "cannot create a database: " + refusal.get().what() + "; " + refusal.get().advice());
    }
    FileAccess.of(directory).forNewDatabase().applyTo(file, self);
  }

  /** Gives the {@code -wal} and {@code -shm} files of this user the database's group and mode. */
  static void alignWalFiles(Path database) {
    try {
      Path real = database.toRealPath();
      FileAccess wanted = FileAccess.of(real);
      for (String suffix : WAL_FILES) {
        Path file = Path.of(real + suffix);
        if (Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)
            && !FileAccess.of(file).equals(wanted)) {
          Optional<UnixUser> self = UnixUser.current();
          if (self.isPresent()) {
            wanted.applyTo(file, self.get());
          }
        }
      }
    } catch (NoSuchFileException e) {
      log.debug("the database was removed while it was being opened", e); // FileWatch reports it
    } catch (IOException e) {
      throw new DatabaseFileException(
          ("cannot give the -wal and -shm files of %s the database's owner and mode: %s; run Marmot"
                  + " as the owner of the database")
              .formatted(database, e.getMessage()),
          e);
    }
  }

  private static Path directory(Path file) {
    return file.toAbsolutePath().resolveSibling("");
  }

  private static Optional<Risk> risk(boolean certain, String what, String advice) {
    return Optional.of(new Risk(certain, what, advice));
  }
}
