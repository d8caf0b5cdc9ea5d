package dev.marmot.directory;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** Changes files and databases at random. Each step leaves a state that a crash could leave. */
final class RandomApplication {
  private static final List<String> JOURNALS =
      List.of("WAL", "WAL", "WAL", "DELETE", "TRUNCATE", "PERSIST", "MEMORY", "OFF");
  private static final List<String> CHECKPOINTS = List.of("PASSIVE", "FULL", "RESTART", "TRUNCATE");

  private final SqlProcess sqlite;
  private final Random chance;

  RandomApplication(SqlProcess sqlite, Random chance) {
    this.sqlite = sqlite;
    this.chance = chance;
  }

  private <T> T any(List<T> choices) {
    return choices.get(chance.nextInt(choices.size()));
  }

  void step(Path root) throws IOException {
    if (chance.nextInt(5) < 3) {
      changeDatabase(root.resolve(any(List.of("a.db", "a.db", "b?.db"))));
    } else {
      changeFile(root);
    }
  }

  /** Replaces a file, or appends to it. */
  void upload(Path root) throws IOException {
    Path path = place(root);
    if (!Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS) || chance.nextBoolean()) {
      Listing.delete(path);
    }
    Files.write(path, bytes(), StandardOpenOption.CREATE, StandardOpenOption.APPEND);
  }

  private void changeDatabase(Path file) throws IOException {
    if (!Files.exists(file)) {
      sqlite.run(
          file,
          "PRAGMA page_size=" + any(List.of(512, 4096, 65536)),
          "PRAGMA auto_vacuum=" + chance.nextInt(2),
          "PRAGMA journal_mode=WAL",
          "CREATE TABLE t(id INTEGER PRIMARY KEY, name TEXT COLLATE backwards UNIQUE, data BLOB)");
      return;
    }
    sqlite.run(
        file, "PRAGMA synchronous=OFF", "PRAGMA wal_autocheckpoint=" + any(List.of(5, 1000)));
    String insert =
        "REPLACE INTO t VALUES(%d, '%d', CAST(printf('%%.*c', %d, 'x') || %2$d AS BLOB))"
            .formatted(chance.nextInt(20), chance.nextInt(), any(List.of(10, 10, 9_000, 70_000)));
    switch (chance.nextInt(16)) {
      case 0 -> sqlite.run(file, "VACUUM");
      case 1 -> sqlite.run(file, "PRAGMA journal_mode=" + any(JOURNALS));
      case 2, 3 -> sqlite.run(file, "PRAGMA wal_checkpoint(" + any(CHECKPOINTS) + ")");
      case 4 -> sqlite.run(file, "DELETE FROM t WHERE id % 3 = " + chance.nextInt(3));
      case 5 -> sqlite.close(file);
      case 6 -> replace(file);
      case 7 -> sqlite.run(file, "PRAGMA journal_size_limit=" + any(List.of(0, 32 + 3 * 4120)));
      default -> sqlite.run(file, insert);
    }
  }

  /** As after a restore: the application closes the file, and renames the other one over it. */
  private void replace(Path file) throws IOException {
    Path other = file.resolveSibling("b?.db");
    if (Files.exists(other) && !other.equals(file)) {
      sqlite.close(file);
      sqlite.close(other);
      Files.deleteIfExists(Path.of(other + "-journal"));
      Files.move(other, file, StandardCopyOption.REPLACE_EXISTING);
    }
  }

  private void changeFile(Path root) throws IOException {
    Path path = place(root);
    boolean regular = Files.isRegularFile(path, LinkOption.NOFOLLOW_LINKS);
    int kind = chance.nextInt(12);
    if (kind < 3 && regular) {
      try (FileChannel file = FileChannel.open(path, StandardOpenOption.WRITE)) {
        long at = chance.nextLong(file.size() + 1);
        if (kind == 0) {
          file.truncate(at);
        } else {
          file.write(ByteBuffer.wrap(bytes()), kind == 1 ? at : file.size());
        }
      }
    } else if (kind == 3 && regular) {
      Files.setPosixFilePermissions(
          path, PosixFilePermissions.fromString(any(List.of("rw-------", "rwxr-xr-x"))));
    } else if (kind == 4 || kind >= 9) {
      Path target = place(root);
      if (Files.exists(path, LinkOption.NOFOLLOW_LINKS)
          && !target.startsWith(path)
          && !path.startsWith(target)) {
        Listing.delete(target);
        Files.move(path, target);
      }
    } else {
      Listing.delete(path);
      switch (kind) {
        case 5 -> Files.createSymbolicLink(path, Path.of(any(List.of("x", "../y", "nowhere"))));
        case 6 -> Files.createDirectory(path);
        case 7 -> {}
        default -> Files.write(path, bytes());
      }
    }
  }

  /** A path whose parent is a directory. */
  private Path place(Path root) {
    Path path = root;
    do {
      path = path.resolve(any(List.of("x", "y", "é z")));
    } while (Files.isDirectory(path, LinkOption.NOFOLLOW_LINKS) && chance.nextInt(4) > 0);
    return path;
  }

  private byte[] bytes() {
    byte[] bytes = new byte[any(List.of(0, 7, 7, 65_536, 100_000, 900_000))];
    chance.nextBytes(bytes);
    Arrays.fill(bytes, bytes.length / any(List.of(1, 1, 3, 1_000_000)), bytes.length, (byte) 0);
    return bytes;
  }

  /** Ends it; a crash leaves its write-ahead logs behind. */
  void stop(Path root, boolean crash) throws IOException {
    Map<Path, byte[]> left = new HashMap<>();
    for (Path path : Listing.paths(root)) {
      if (crash && Files.exists(Path.of(path + "-wal"))) {
        for (String suffix : List.of("", "-wal", "-shm")) {
          left.put(Path.of(path + suffix), Files.readAllBytes(Path.of(path + suffix)));
        }
      }
    }
    sqlite.close(root);
    for (Map.Entry<Path, byte[]> file : left.entrySet()) {
      Files.write(file.getKey(), file.getValue());
    }
  }
}
