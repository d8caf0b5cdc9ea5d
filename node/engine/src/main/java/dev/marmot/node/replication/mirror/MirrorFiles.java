package dev.marmot.node.replication.mirror;

import dev.marmot.sqlite.KnownRows;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.file.content.InitialContent;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import dev.marmot.sqlite.mirror.storage.Mirror;
import dev.marmot.sqlite.schema.NameIds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * The directory of a node's mirror. A mirror appears there whole, and never under a name that
 * another one had: readers of a former one may still have it open, and SQLite finds its other files
 * by name. Immutable.
 *
 * @param prefix begins the names of what was made for this file, cluster and set of tables
 * @param freeBytes of the directory's disk
 */
public record MirrorFiles(Path directory, String prefix, Path database, LongSupplier freeBytes) {
  private static final String CURRENT = ".db";
  private static final String NEXT = ".next";
  private static final long MAX_RESERVE_BYTES = 1L << 30;
  private static final long TOLERATED_BYTES = 16 << 20;

  /** Below this, the application and the Raft logs need the disk more. */
  static final long LOW_BYTES = 256 << 20;

  /** For a store's file. The parent of the directory must exist. */
  public static MirrorFiles of(
      Path directory, String cluster, Path database, SqliteReplicaStore store) {
    String owner = cluster + " " + store.state().file() + " " + store.options().excluded();
    return new MirrorFiles(
        directory,
        "%016x-".formatted(NameIds.of(owner)),
        database,
        directory.toAbsolutePath().resolveSibling("").toFile()::getUsableSpace);
  }

  /** The free bytes that the mirror of a database needs: its size, and a reserve. */
  public static long neededBytes(Path database) {
    long bytes = bytes(database);
    return bytes + Math.min(bytes, MAX_RESERVE_BYTES);
  }

  /** Tells an operator what the mirror of a database needs. */
  public static String notice(Path database) {
    return ("where all nodes write, each keeps a mirror of the database in its Raft directory, and needs %,d MiB free there to make it."
            + " A node without its mirror applies no changes. To run without one, use one primary.")
        .formatted((neededBytes(database) >> 20) + 1);
  }

  /** A write-ahead log can be far larger than its database, and then repeats its pages. */
  private static long bytes(Path file) {
    return Math.max(file.toFile().length(), Path.of(file + "-wal").toFile().length());
  }

  /**
   * Why there is no room for a mirror; empty if there is.
   *
   * @param fromSnapshot whether it is to be copied from a snapshot, which needs room as well
   */
  Optional<String> shortage(boolean fromSnapshot) {
    long needed = fromSnapshot ? 2 * bytes(database) : neededBytes(database);
    return freeBytes.getAsLong() >= needed
        ? Optional.empty()
        : Optional.of(
            "its mirror needs %d MiB of free space in %s; free that space"
                .formatted((needed >> 20) + 1, directory));
  }

  /** Whether a snapshot can be copied. A mirror that the file needs may use up the reserve. */
  boolean hasRoomFor(Path snapshot, boolean needed) {
    return freeBytes.getAsLong() >= (needed ? bytes(snapshot) : neededBytes(snapshot));
  }

  /**
   * Whether a mirror is more than twice as large as its database and as its own rows. So the work
   * is bounded by the pages that were freed, and a purge alone does not cause it.
   */
  boolean isWorthCompacting(Path mirror, LongSupplier usedBytes) {
    long half = (mirror.toFile().length() - TOLERATED_BYTES) / 2;
    if (half <= database.toFile().length()) {
      return false;
    }
    long used = usedBytes.getAsLong();
    return half > used && freeBytes.getAsLong() > 3 * used; // for a copy and a write-ahead log
  }

  /** A new name, which the next start deletes. */
  Path scratch() throws IOException {
    return newName(".partial");
  }

  /**
   * Makes the first mirror of a new cluster's file, in which the application may have written
   * since.
   *
   * @param content what the file held before its first write was logged
   */
  public void makeFirst(SqliteReplicaStore store, InitialContent content) throws IOException {
    if (store.policy().needsMirror() && shortage(false).isEmpty()) {
      Optional<Path> copy = store.mirrorSource().first(content);
      if (copy.isPresent()) {
        store.sync();
        var unused = promote(copy.get());
      }
    }
  }

  /**
   * Gives a file that {@linkplain dev.marmot.sqlite.MergePhase#awaitsSeed awaits a seed} a mirror
   * for its before-images, unless it has one or the disk lacks room.
   */
  public void makeFormer(SqliteReplicaStore store, KnownRows known) throws IOException {
    if (current().isEmpty() && shortage(false).isEmpty()) {
      store.captureSchemaChange();
      LongStream.Builder estimated = LongStream.builder();
      Path copy = store.mirrorSource().estimated(known, estimated);
      Mirror.noteEstimates(copy, Optional.empty(), estimated.build().toArray());
      store.sync();
      var unused = promote(copy);
    }
  }

  Path outbox() {
    return directory.resolve(prefix + "outbox");
  }

  Optional<Path> current() throws IOException {
    return find(CURRENT);
  }

  /**
   * The copy of a snapshot that becomes the mirror once the application's file has installed it.
   */
  Optional<Path> next() throws IOException {
    return find(NEXT);
  }

  private Optional<Path> find(String suffix) throws IOException {
    return all().stream()
        .filter(it -> name(it).startsWith(prefix) && name(it).endsWith(suffix))
        .findAny();
  }

  void copyAsNext(Path snapshot) throws IOException {
    Path partial = Files.copy(snapshot, scratch());
    SqliteSnapshot.makeDurable(partial);
    var unused = move(partial, NEXT);
  }

  /** Makes a durable file the mirror, in place of the present one, which must be closed. */
  Path promote(Path file) throws IOException {
    deleteAllBut(List.of(file, outbox()));
    return move(file, CURRENT);
  }

  private Path move(Path file, String suffix) throws IOException {
    Path target = Files.move(file, newName(suffix));
    SqliteSnapshot.makeDurable(directory);
    SqliteSnapshot.makeDurable(directory.toAbsolutePath().resolveSibling(""));
    return target;
  }

  private Path newName(String suffix) throws IOException {
    return Files.createDirectories(directory).resolve(prefix + UUID.randomUUID() + suffix);
  }

  /** A database goes before its write-ahead log, since it would seem whole without it. */
  void deleteAllBut(List<Path> databases) throws IOException {
    for (Path file : all()) {
      if (databases.stream().noneMatch(kept -> name(file).startsWith(name(kept)))) {
        Files.deleteIfExists(file);
      }
    }
  }

  private List<Path> all() throws IOException {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(directory)) {
      return files.sorted().toList();
    }
  }

  private static String name(Path file) {
    return file.getFileName().toString();
  }
}
