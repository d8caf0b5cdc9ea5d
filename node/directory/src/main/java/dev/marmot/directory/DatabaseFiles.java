package dev.marmot.directory;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.protobuf.ByteString;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.sqlite.SQLiteConfig;
import org.sqlite.SQLiteOpenMode;

/**
 * A SQLite database with its sidecars: {@code -wal}, {@code -shm} and {@code -journal}. The formats
 * are those of sqlite.org/fileformat2.html. Stateless.
 */
final class DatabaseFiles {
  static final String WAL = "-wal";
  static final String INDEX = "-shm";
  static final String JOURNAL = "-journal";
  static final List<String> SUFFIXES = List.of(WAL, INDEX, JOURNAL);

  private static final Logger log = LoggerFactory.getLogger(DatabaseFiles.class);
  static final ByteString MAGIC = ByteString.copyFromUtf8("SQLite format 3\0");

  private static final int HEADER_BYTES = 28;

  /** Bytes 21 to 23 of each database. A cipher may leave only the first 16 readable. */
  private static final int PAYLOAD_FRACTIONS = 0x402020;

  /** What SQLite's checksum extension reserves in each page. Ciphers reserve more. */
  private static final int CHECKSUM_BYTES = 8;

  private DatabaseFiles() {}

  /** The first bytes of a database. Immutable. */
  record Header(int pageSize, boolean usesWal, int changeCounter) {
    static Optional<Header> read(FileChannel file) throws IOException {
      ByteBuffer bytes = FileBlocks.read(file, 0, HEADER_BYTES);
      int stored = Short.toUnsignedInt(bytes.getShort(16));
      int size = stored == 1 ? 1 << 16 : stored;
      return bytes.slice(0, MAGIC.size()).equals(MAGIC.asReadOnlyByteBuffer())
              && size >= 512
              && Integer.bitCount(size) == 1
              && (bytes.getInt(20) & 0xffffff) == PAYLOAD_FRACTIONS
          ? Optional.of(new Header(size, bytes.get(19) == 2, bytes.getInt(24)))
          : Optional.empty();
    }
  }

  /** The size of a database according to its first page. The file can be longer. */
  static long contentPages(ByteBuffer first) {
    return Integer.toUnsignedLong(first.getInt(28));
  }

  /** Judges by a first page, whose bytes 72 to 91 are zeros unless they are encrypted. */
  static boolean mayBeEncrypted(ByteBuffer first) {
    return Byte.toUnsignedInt(first.get(20)) > CHECKSUM_BYTES
        || !first.slice(72, 20).equals(ByteBuffer.allocate(20));
  }

  static boolean isDatabase(FileTree tree, String path) throws IOException {
    return header(tree, path).isPresent();
  }

  static Optional<Header> header(FileTree tree, String path) throws IOException {
    try (FileChannel file =
        tree.is(path, FileStat.Type.FILE)
            ? FileChannel.open(tree.resolve(path), LinkOption.NOFOLLOW_LINKS)
            : null) {
      return file == null ? Optional.empty() : Header.read(file);
    } catch (NoSuchFileException | AccessDeniedException e) {
      return Optional.empty(); // reading it as any other file reports that
    }
  }

  /** The path to which this one would belong as a sidecar. */
  static Optional<String> owner(String path) {
    return SUFFIXES.stream()
        .filter(path::endsWith)
        .map(suffix -> path.substring(0, path.length() - suffix.length()))
        .filter(FileTree::isSafe)
        .findFirst();
  }

  static boolean isSidecar(FileTree tree, String path) throws IOException {
    Optional<String> owner = owner(path);
    return owner.isPresent()
        && isDatabase(tree, owner.get())
        && !tree.isDirectory(path)
        && !tree.is(path, FileStat.Type.LINK);
  }

  static boolean hasBytes(FileTree tree, String path) throws IOException {
    return tree.stat(path)
        .filter(stat -> stat.type() == FileStat.Type.FILE && stat.length() > 0)
        .isPresent();
  }

  /** Whether a path is a database of which a sidecar may hold pages. */
  static boolean hasSidecarPages(FileTree tree, String path) throws IOException {
    return (hasBytes(tree, path + WAL) || hasJournal(tree, path, name -> true))
        && isDatabase(tree, path);
  }

  /** Whether it has an active journal whose super-journal, if it names one, passes a test. */
  private static boolean hasJournal(FileTree tree, String path, Predicate<String> test)
      throws IOException {
    if (!hasBytes(tree, path + JOURNAL)) {
      return false;
    }
    try (FileChannel journal =
        FileChannel.open(tree.resolve(path + JOURNAL), LinkOption.NOFOLLOW_LINKS)) {
      return RollbackJournal.isActive(journal)
          && RollbackJournal.superJournal(journal).map(test::test).orElse(true);
    } catch (NoSuchFileException e) {
      return false;
    }
  }

  private static boolean isInside(FileTree tree, String name) {
    String top = tree.root() + "/";
    return name.startsWith(top)
        && FileTree.isSafe(name.substring(top.length()))
        && name.matches("(?s).*-mj\\p{XDigit}+");
  }

  /**
   * Has SQLite roll back an interrupted transaction and empty the write-ahead log, so that the file
   * alone holds the last commit. Only for a standby, where no application runs.
   *
   * @return whether it does now
   */
  static boolean recover(FileTree tree, String path) throws IOException {
    if (!hasSidecarPages(tree, path)) {
      return true;
    } else if (hasBytes(tree, path + JOURNAL)
        && !hasJournal(tree, path, name -> isInside(tree, name))) {
      return false; // SQLite would delete a super-journal outside the directory
    }
    SQLiteConfig config = new SQLiteConfig();
    config.resetOpenMode(SQLiteOpenMode.CREATE);
    config.setBusyTimeout(0);
    try (Connection connection = config.createConnection(url(tree.resolve(path)));
        Statement sql = connection.createStatement()) {
      sql.execute("PRAGMA schema_version");
      sql.execute("PRAGMA wal_checkpoint(TRUNCATE)");
    } catch (SQLException e) {
      log.atWarn()
          .addKeyValue("path", path)
          .addKeyValue("reason", e.getMessage())
          .log("SQLite cannot recover a database");
    }
    return !hasSidecarPages(tree, path);
  }

  /**
   * Only for sidecars that hold no pages, but would belong to other ones afterwards. Returns
   * whether there was one.
   */
  @CanIgnoreReturnValue
  static boolean deleteSidecars(FileTree tree, String path) throws IOException {
    boolean deleted = false;
    for (String suffix : isDatabase(tree, path) ? SUFFIXES : List.<String>of()) {
      if (tree.is(path + suffix, FileStat.Type.FILE)) {
        Files.delete(tree.resolve(path + suffix));
        deleted = true;
      }
    }
    return deleted;
  }

  /** The driver would take what follows a question mark in a plain path for options. */
  static String url(Path file) {
    return "jdbc:sqlite:" + file.toUri();
  }
}
