package dev.marmot.node.control.directory;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The mounts that one process sees (proc_pid_mountinfo(5)). Immutable. */
record MountTable(List<Mount> mounts) {
  private static final Pattern ESCAPE = Pattern.compile("\\\\([0-3][0-7]{2})");

  /**
   * Both paths are empty for the top, and otherwise have no final slash.
   *
   * @param root the directory or file of the device that it shows
   */
  record Mount(String device, String root, String point) {}

  static MountTable parse(String mountinfo) {
    return new MountTable(
        mountinfo
            .lines()
            .map(line -> line.split(" ", -1))
            .filter(fields -> fields.length > 4)
            .map(fields -> new Mount(fields[2], path(fields[3]), path(fields[4])))
            .toList());
  }

  private static String path(String field) {
    return field.equals("/")
        ? ""
        : ESCAPE
            .matcher(field)
            .replaceAll(
                code ->
                    Matcher.quoteReplacement(
                        Character.toString(Integer.parseInt(code.group(1), 8))));
  }

  /**
   * The paths at which another process can see one of this one's. A mount that lies below another
   * one adds a wrong path, so the result can have too many.
   */
  Stream<String> aliases(String path, MountTable other) {
    return mounts.stream()
        .filter(mount -> isWithin(path, mount.point()))
        .flatMap(
            mount ->
                other.places(
                    mount.device(), mount.root() + path.substring(mount.point().length())));
  }

  private Stream<String> places(String device, String path) {
    return mounts.stream()
        .filter(mount -> mount.device().equals(device) && isWithin(path, mount.root()))
        .map(mount -> mount.point() + path.substring(mount.root().length()));
  }

  private static boolean isWithin(String path, String top) {
    return (path + "/").startsWith(top + "/");
  }
}
