package dev.marmot.node.backup.store;

import dev.marmot.node.backup.store.Rclone.Exit;
import dev.marmot.raft.file.FileTrees;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What differs in S3 from other remote stores: ETags and versions. Immutable. */
record S3Bucket(RcloneRemote remote, Rclone rclone) {
  private static final Logger log = LoggerFactory.getLogger(S3Bucket.class);
  private static final int UPLOADS = 3;

  /** Changes are not shipped during a pruning, so it works a backlog off in steps. */
  private static final int VERSIONS_AT_ONCE = 10_000;

  /** An object appears whole, so it needs no other name first. */
  void put(String name, Path file) throws IOException {
    Path directory = Files.createTempDirectory("marmot-upload-");
    try {
      Path link = directory.resolve(name);
      Files.createDirectories(link.resolveSibling(""));
      Files.createSymbolicLink(link, file.toAbsolutePath());
      upload(directory, List.of(name), true);
    } finally {
      FileTrees.delete(directory);
    }
  }

  /** Skips what an interrupted call has stored. */
  void putAll(Path directory, List<String> names) throws IOException {
    upload(directory, names, false);
  }

  /**
   * rclone takes an ETag for an MD5, and deletes an upload whose ETag differs. With SSE-KMS, each
   * one does. So the comparison is a separate step here, and the content has the last word. Naming
   * {@code aws:kms} to rclone would also avoid that, but sends a header that overrides the bucket's
   * key.
   */
  private void upload(Path directory, List<String> names, boolean replaces) throws IOException {
    String source = directory.toAbsolutePath().toString();
    List<String> left = names;
    for (int attempt = 0; attempt < UPLOADS && !left.isEmpty(); attempt++) {
      rclone
          .transfer(
              "copy",
              left,
              "--copy-links",
              "--ignore-checksum",
              "--no-check-dest=" + (replaces || attempt > 0),
              source,
              remote.path())
          .require();
      Exit compared =
          rclone.transfer("check", left, "--copy-links", "--one-way", source, remote.path());
      left = compared.succeeded() ? List.of() : differing(directory, left);
    }
    if (!left.isEmpty()) {
      rclone.run(left, "delete", "--files-from-raw=-", "--no-traverse", remote.path()).require();
      throw new IOException(
          "%s is missing or damaged after each upload; check the server and its proxies"
              .formatted(left.get(0)));
    }
  }

  private List<String> differing(Path directory, List<String> names) throws IOException {
    Path copies = Files.createTempDirectory("marmot-uploaded-");
    try {
      rclone.download(names, copies);
      List<String> differing = new ArrayList<>();
      for (String name : names) {
        Path copy = copies.resolve(name);
        if (!Files.exists(copy) || Files.mismatch(directory.resolve(name), copy) >= 0) {
          differing.add(name);
        }
      }
      return differing;
    } finally {
      FileTrees.delete(copies);
    }
  }

  /**
   * Deletes the present versions by their ids, which leaves no delete markers. The first file goes
   * alone, so that a bucket that forbids this refuses one request and not thousands.
   *
   * <p>{@code backend cleanup-hidden} would delete every old version, also of files that were
   * deleted by mistake.
   */
  boolean erase(List<String> names) throws IOException {
    Exit versioning = rclone.run(List.of(), "backend", "versioning", remote.path());
    if (versioning.output().contains("Unversioned") || !eraseAll(names.subList(0, 1))) {
      return false;
    }
    return eraseAll(names.subList(1, names.size()));
  }

  /** Folder by folder, since that of the history may hold millions of versions of the head. */
  private boolean eraseAll(List<String> names) throws IOException {
    Map<String, List<String>> folders = new LinkedHashMap<>();
    for (String name : names) {
      int end = name.indexOf('/', name.indexOf('/') + 1) + 1;
      folders
          .computeIfAbsent(name.substring(0, end), it -> new ArrayList<>())
          .add(name.substring(end));
    }
    boolean erased = true;
    for (Map.Entry<String, List<String>> folder : folders.entrySet()) {
      Exit exit =
          rclone.run(
              folder.getValue(),
              "delete",
              "--s3-versions",
              "--retries=1",
              "--files-from-raw=-",
              remote.file(folder.getKey()));
      report(exit);
      erased &= exit.succeeded();
    }
    return erased;
  }

  /** rclone lists them with their times before the suffix, and the present one without. */
  void eraseEarlierVersions(String name) throws IOException {
    int slash = name.lastIndexOf('/');
    report(
        rclone.run(
            List.of(),
            "delete",
            "--s3-versions",
            "--retries=1",
            "--checkers=32",
            "--transfers=32",
            "--max-depth=1",
            "--max-delete=" + VERSIONS_AT_ONCE,
            "--include=" + name.substring(slash).replace(".", "-v????-??-??-??????-???."),
            remote.file(name.substring(0, slash + 1))));
  }

  /** A refusal is no fault: the owner of a bucket may want to keep deleted files. */
  private static void report(Exit exit) {
    if (!exit.succeeded()) {
      log.atInfo()
          .addKeyValue("reason", exit.error())
          .log("versions of deleted files stay in the bucket; a lifecycle rule can expire them");
    }
  }
}
