package dev.marmot.node.backup.store;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Files under names with slashes, somewhere. Thread-safe. */
public interface ObjectStore {
  /** Ends the name of what is being written, or was when its writer died. */
  String UNFINISHED = ".unfinished";

  /** Stores a file; it appears whole or not at all. */
  void put(String name, Path file) throws IOException;

  /**
   * Stores files that lie below a directory under their names. A failure can leave a part of one.
   */
  default void putAll(Path directory, List<String> names) throws IOException {
    for (String name : names) {
      put(name, directory.resolve(name));
    }
  }

  /**
   * Makes files readable here, as far as they exist.
   *
   * @param scratch a directory for copies, if any are needed
   * @return the directory below which they are, under their names
   */
  Path get(List<String> names, Path scratch) throws IOException;

  /**
   * All names, with sizes in bytes; none when nothing was ever stored. A server can leave some out
   * without an error, so a missing name proves nothing.
   */
  Map<String, Long> list() throws IOException;

  void delete(List<String> names) throws IOException;

  /**
   * Where the store keeps the versions of deleted files, tries to delete these files for good.
   * {@link #delete} must follow in any case.
   *
   * @return whether it keeps versions, and has allowed that
   */
  default boolean erase(List<String> names) throws IOException {
    return false;
  }

  /** Tries to delete the versions of a file that its present one has replaced. */
  default void eraseEarlierVersions(String name) throws IOException {}

  /** Removes a folder and those below it, as far as they have no files. */
  void removeEmptyFolders(String folder) throws IOException;

  /** Whether it is a path, which can mean another folder on each machine. */
  default boolean isFolder() {
    return false;
  }

  /** For a store without Marmot's files: throws unless it is certainly there, and empty. */
  default void checkUnused() throws IOException {
    throw new IOException(
        "it does not exist, or nothing was stored in it yet; check the bucket and the path");
  }

  /**
   * The store at a URL or in a directory; nobody is asked yet.
   *
   * @param environment has the secrets
   * @throws IllegalArgumentException when it is no such URL, with the reason
   */
  static ObjectStore at(String url, Map<String, String> environment) {
    if (url.isEmpty()) {
      throw new IllegalArgumentException("must not be empty");
    }
    if (url.startsWith("file:")) {
      return new DirectoryStore(Path.of(URI.create(url)));
    }
    return isUrl(url)
        ? new RcloneStore(RcloneRemote.of(url), environment)
        : new DirectoryStore(Path.of(url).toAbsolutePath());
  }

  /** Whether a text is a URL, and no path. */
  static boolean isUrl(String text) {
    return text.matches("(\\w+:/|rclone:).*");
  }
}
