package dev.marmot.node.backup.store;

import dev.marmot.node.backup.store.Rclone.Exit;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A store on another machine, through the program rclone (docs/internals/decisions.md#rclone).
 * Thread-safe.
 *
 * <p>rclone's exit code 3 means that some request got a 404, possibly after a part of the listing.
 * So a store is empty only if none of three listings printed a name, and a deletion or upload with
 * that code has failed.
 */
final class RcloneStore implements ObjectStore {
  /** A pruning on another node can remove a folder in the middle of a listing. */
  private static final int LISTINGS = 3;

  private final RcloneRemote remote;
  private final Rclone rclone;
  private volatile @Nullable String backend;

  RcloneStore(RcloneRemote remote, Map<String, String> environment) {
    this.remote = remote;
    this.rclone = new Rclone(remote, environment);
  }

  /** Empty unless the store is in S3. Of a configured remote, only rclone knows that. */
  private Optional<S3Bucket> bucket() throws IOException {
    String known = backend;
    if (known == null) {
      known = remote.backend().isEmpty() ? configuredBackend() : remote.backend();
      backend = known;
    }
    return known.equals("s3") ? Optional.of(new S3Bucket(remote, rclone)) : Optional.empty();
  }

  private String configuredBackend() throws IOException {
    String name = remote.path().substring(0, remote.path().indexOf(':'));
    return rclone
        .run(List.of(), "listremotes", "--long")
        .require()
        .lines()
        .map(line -> line.split(":?\\s+", 3))
        .filter(words -> words.length > 1 && words[0].equalsIgnoreCase(name))
        .map(words -> words[1])
        .findFirst()
        .orElse("");
  }

  @Override
  public void put(String name, Path file) throws IOException {
    Optional<S3Bucket> bucket = bucket();
    if (bucket.isPresent()) {
      bucket.get().put(name, file);
      return;
    }
    String first = remote.file(name + UNFINISHED);
    rclone
        .run(List.of(), "copyto", "--no-check-dest", file.toAbsolutePath().toString(), first)
        .require();
    // Without times or hashes, as on WebDAV, rclone takes a target of equal size for the same file.
    rclone.run(List.of(), "moveto", "--ignore-times", first, remote.file(name)).require();
  }

  @Override
  public void putAll(Path directory, List<String> names) throws IOException {
    Optional<S3Bucket> bucket = bucket();
    if (bucket.isPresent()) {
      bucket.get().putAll(directory, names);
    } else {
      rclone
          .transfer("copy", names, directory.toAbsolutePath().toString(), remote.path())
          .require();
    }
  }

  @Override
  public void removeEmptyFolders(String folder) throws IOException {
    if (bucket().isEmpty()) {
      Exit exit = rclone.run(List.of(), "rmdirs", remote.file(folder));
      if (!exit.missedFolder()) {
        exit.require();
      }
    }
  }

  @Override
  public Path get(List<String> names, Path scratch) throws IOException {
    rclone.download(names, scratch);
    return scratch;
  }

  /** Only a store that is not found each time counts as empty; a part of a listing is no answer. */
  @Override
  public Map<String, Long> list() throws IOException {
    Exit exit;
    boolean begun = false;
    int attempts = 0;
    do {
      exit =
          rclone.run(List.of(), "lsf", "--recursive", "--files-only", "--format=sp", remote.path());
      begun |= !exit.output().isEmpty();
    } while (exit.missedFolder() && ++attempts < LISTINGS);
    if (exit.missedFolder()) {
      if (begun) {
        throw new IOException(
            "its listing breaks off, since the server does not find a part of it; try again");
      }
      return new HashMap<>();
    }
    Map<String, Long> sizes = new TreeMap<>();
    exit.require()
        .lines()
        .map(line -> line.split(";", 2))
        .forEach(line -> sizes.put(line[1], Long.parseLong(line[0])));
    return sizes;
  }

  @Override
  public void delete(List<String> names) throws IOException {
    if (!names.isEmpty()) {
      rclone.run(names, "delete", "--files-from-raw=-", remote.path()).require();
    }
  }

  @Override
  public boolean erase(List<String> names) throws IOException {
    Optional<S3Bucket> bucket = bucket();
    return bucket.isPresent() && bucket.get().erase(names);
  }

  @Override
  public void eraseEarlierVersions(String name) throws IOException {
    Optional<S3Bucket> bucket = bucket();
    if (bucket.isPresent()) {
      bucket.get().eraseEarlierVersions(name);
    }
  }

  @Override
  public String toString() {
    return remote.url();
  }
}
