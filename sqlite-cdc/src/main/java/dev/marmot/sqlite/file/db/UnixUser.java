package dev.marmot.sqlite.file.db;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A user and its groups, as the kernel uses them to check access to a file. Immutable.
 *
 * @param groups the primary group and the supplementary ones
 */
record UnixUser(int uid, Set<Integer> groups) {
  /** The user of this process; empty where there is no {@code /proc}, as on macOS. */
  static Optional<UnixUser> current() throws IOException {
    List<List<String>> status = rows(Path.of("/proc/self/status"), ":?\\s+");
    Set<Integer> groups = new HashSet<>();
    find(status, 0, "Gid").ifPresent(ids -> groups.add(id(ids.get(2))));
    find(status, 0, "Groups")
        .ifPresent(ids -> ids.stream().skip(1).forEach(g -> groups.add(id(g))));
    return find(status, 0, "Uid").map(ids -> new UnixUser(id(ids.get(2)), Set.copyOf(groups)));
  }

  /**
   * Whether a user belongs to a group according to {@code passwd} and {@code group} in a directory.
   * Empty if they lack either id, as for users of another container or of a directory service.
   */
  static Optional<Boolean> isMember(Path etc, int uid, int gid) throws IOException {
    String number = Integer.toUnsignedString(gid);
    Optional<List<String>> group = find(rows(etc.resolve("group"), "[:,]"), 2, number);
    return find(rows(etc.resolve("passwd"), ":"), 2, Integer.toUnsignedString(uid))
        .flatMap(
            user ->
                user.size() > 3 && user.get(3).equals(number)
                    ? Optional.of(true)
                    : group.map(row -> row.subList(3, row.size()).contains(user.get(0))));
  }

  /** What a new file reveals about the user who created it. */
  static UnixUser creatorOf(FileAccess file) {
    return new UnixUser(file.uid(), Set.of(file.gid()));
  }

  boolean isRoot() {
    return uid == 0;
  }

  /** Whether it may assign its own files to this group. */
  boolean mayAssign(int gid) {
    return isRoot() || groups.contains(gid);
  }

  private static List<List<String>> rows(Path file, String separator) throws IOException {
    if (!Files.isReadable(file)) {
      return List.of();
    }
    return Files.readAllLines(file, StandardCharsets.ISO_8859_1).stream()
        .map(line -> List.of(line.strip().split(separator)))
        .toList();
  }

  private static Optional<List<String>> find(List<List<String>> rows, int field, String value) {
    return rows.stream().filter(r -> r.size() > field && r.get(field).equals(value)).findFirst();
  }

  private static int id(String text) {
    return Integer.parseUnsignedInt(text);
  }
}
