package dev.marmot.directory;

import dev.marmot.proto.v1.FileEntry;
import dev.marmot.proto.v1.FileOwner;
import dev.marmot.raft.file.FileTrees;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.nio.file.attribute.UserPrincipalLookupService;
import java.nio.file.attribute.UserPrincipalNotFoundException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Translates between the owners in a manifest and the users and groups of this server. It learns
 * what this process may set by trying it on a scratch file.
 */
final class Owners {
  /** In place of an id that this process cannot give to a file. */
  private static final int UNSET = -1;

  private static final String NO_RIGHT =
      "Marmot may not give files to %s:%s on this server, so the application may fail here after a failover; run Marmot as root, or give all files to its user";

  private final Path scratch;
  private final FileStat own;
  private final Map<List<?>, FileOwner> names = new HashMap<>();
  private final Map<FileOwner, Local> locals = new HashMap<>();

  /** Those of paths below the top. The top is often a mount point of root on all servers. */
  private final Set<FileOwner> needed = new HashSet<>();

  private boolean unrecorded;

  private record Local(int uid, int gid, Optional<String> problem) {}

  @FunctionalInterface
  private interface Trial<T> {
    T on(Path file) throws IOException;
  }

  /**
   * @param scratch a directory in which it may create and delete a folder
   */
  Owners(Path scratch) throws IOException {
    this.scratch = scratch;
    this.own = attempt(FileStat::of);
  }

  private <T> T attempt(Trial<T> trial) throws IOException {
    Path folder = Files.createTempDirectory(scratch, "owner");
    try {
      return trial.on(Files.createFile(folder.resolve("trial")));
    } finally {
      FileTrees.delete(folder);
    }
  }

  boolean isOwn(FileStat stat) {
    return stat.uid() == own.uid();
  }

  /** The owner of a path on this server. */
  FileOwner of(Path place, FileStat stat) throws IOException {
    FileOwner owner = names.get(List.of(stat.uid(), stat.gid()));
    if (owner == null) {
      Map<String, Object> found =
          Files.readAttributes(place, "unix:uid,gid,owner,group", LinkOption.NOFOLLOW_LINKS);
      int uid = FileStat.value(found, "uid", Integer.class);
      int gid = FileStat.value(found, "gid", Integer.class);
      owner =
          FileOwner.newBuilder()
              .setUid(uid)
              .setUser(name(FileStat.value(found, "owner", UserPrincipal.class), uid))
              .setGid(gid)
              .setGroup(name(FileStat.value(found, "group", UserPrincipal.class), gid))
              .setOwn(uid == own.uid() && gid == own.gid())
              .build();
      names.put(List.of(uid, gid), owner);
    }
    return owner;
  }

  private static String name(UserPrincipal principal, int id) {
    return principal.getName().equals(Integer.toString(id)) ? "" : principal.getName();
  }

  /**
   * Gives an entry the owner of its path. An owner that this node could not set is not a change.
   */
  void describe(Path place, FileStat stat, Optional<FileEntry> before, FileEntry.Builder entry)
      throws IOException {
    entry.setSpecialMode(stat.specialMode());
    if (before.isPresent() && before.get().hasOwner()) {
      FileOwner known = before.get().getOwner();
      boolean same = matches(before.get(), stat) && (isOwn(stat) || local(known).uid() != UNSET);
      entry.setOwner(same ? known : of(place, stat));
    } else if (before.isEmpty() || stat.uid() != 0 || stat.gid() != 0) {
      // A standby of format 4 gave all files to root. That must not replace another server's
      // owners.
      entry.setOwner(of(place, stat));
    }
  }

  /** Whether a path has the owner of its entry, as far as this node can set it. */
  boolean matches(FileEntry entry, FileStat stat) throws IOException {
    if (!entry.hasOwner()) {
      unrecorded |= stat.uid() != 0 || stat.gid() != 0;
      return true;
    } else if (!entry.getPath().isEmpty()) {
      needed.add(entry.getOwner());
    }
    Local local = local(entry.getOwner());
    return (local.uid() == UNSET || local.uid() == stat.uid())
        && (local.gid() == UNSET || local.gid() == stat.gid());
  }

  /** Whether it has met an owner that the manifest lacks, since the last call. */
  boolean takeUnrecorded() {
    boolean met = unrecorded;
    unrecorded = false;
    return met;
  }

  /** Whether this process may write a file, and set its time and permissions. */
  boolean controls(Path place, FileStat stat) throws IOException {
    return isOwn(stat) || local(of(place, stat)).uid() != UNSET;
  }

  /** Gives a path the owner of its entry. A refusal becomes a warning. */
  void set(Path place, FileEntry entry) throws IOException {
    if (!matches(entry, FileStat.of(place))) {
      Local local = local(entry.getOwner());
      if (!setId(place, "unix:gid", local.gid()) || !setId(place, "unix:uid", local.uid())) {
        locals.put(
            entry.getOwner(),
            new Local(UNSET, UNSET, Optional.of(say(NO_RIGHT, entry.getOwner()))));
      }
    }
  }

  /** False if Linux refuses. As for chown(2), the id -1 changes nothing. */
  private static boolean setId(Path place, String attribute, Object value) throws IOException {
    try {
      Files.setAttribute(place, attribute, value, LinkOption.NOFOLLOW_LINKS);
      return true;
    } catch (NoSuchFileException e) {
      throw e;
    } catch (FileSystemException e) {
      return false;
    }
  }

  private Local local(FileOwner owner) throws IOException {
    Local local = locals.get(owner);
    if (local == null) {
      local = attempt(file -> resolve(owner, file));
      locals.put(owner, local);
    }
    return local;
  }

  private static Local resolve(FileOwner owner, Path file) throws IOException {
    Optional<UserPrincipal> user = lookUp(owner.getUser(), false);
    Optional<UserPrincipal> group = lookUp(owner.getGroup(), true);
    boolean unknown =
        (user.isEmpty() && !owner.getUser().isEmpty())
            || (group.isEmpty() && !owner.getGroup().isEmpty());
    if (unknown && owner.getOwn()) {
      return new Local(UNSET, UNSET, Optional.empty());
    }
    boolean hasGroup =
        group.isPresent()
            ? setId(file, "unix:group", group.get())
            : setId(file, "unix:gid", owner.getGid());
    boolean hasUser =
        user.isPresent()
            ? setId(file, "unix:owner", user.get())
            : setId(file, "unix:uid", owner.getUid());
    hasUser = hasUser && setId(file, "unix:mode", 0600); // a standby goes on writing the file
    FileStat result = FileStat.of(file);
    Optional<String> problem = Optional.empty();
    if (!owner.getOwn() && !(hasUser && hasGroup)) {
      problem = Optional.of(say(NO_RIGHT, owner));
    } else if (unknown) {
      problem =
          Optional.of(
              say(
                  "files belong to %s:%s, but this server lacks that user or group and uses the primary's number; create it",
                  owner));
    }
    return new Local(hasUser ? result.uid() : UNSET, hasGroup ? result.gid() : UNSET, problem);
  }

  private static Optional<UserPrincipal> lookUp(String name, boolean group) throws IOException {
    UserPrincipalLookupService service = FileSystems.getDefault().getUserPrincipalLookupService();
    try {
      return Optional.of(
          group ? service.lookupPrincipalByGroupName(name) : service.lookupPrincipalByName(name));
    } catch (UserPrincipalNotFoundException e) {
      return Optional.empty();
    }
  }

  private static String say(String message, FileOwner owner) {
    return message.formatted(
        owner.getUser().isEmpty() ? Integer.toUnsignedString(owner.getUid()) : owner.getUser(),
        owner.getGroup().isEmpty() ? Integer.toUnsignedString(owner.getGid()) : owner.getGroup());
  }

  /** Looks for the names again that were unknown. Returns whether one has been created. */
  boolean refresh() throws IOException {
    boolean changed = false;
    for (Map.Entry<FileOwner, Local> one : locals.entrySet()) {
      if (one.getValue().problem().isPresent() && one.getValue().uid() != UNSET) {
        Local now = attempt(file -> resolve(one.getKey(), file));
        changed |= !now.equals(one.setValue(now));
      }
    }
    return changed;
  }

  /** Why files of this owner would get another one here. */
  Optional<String> problem(FileOwner owner) throws IOException {
    return local(owner).problem();
  }

  /** The same for all owners that it has met. */
  Stream<String> warnings() {
    return locals.entrySet().stream()
        .filter(one -> needed.contains(one.getKey()))
        .flatMap(one -> one.getValue().problem().stream())
        .distinct()
        .sorted();
  }
}
