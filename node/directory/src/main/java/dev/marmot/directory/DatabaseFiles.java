package dev.marmot.directory;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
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
  private static final byte[] MAGIC = "SQLite format 3\0".getBytes(StandardCharsets.US_ASCII);
  private static final long JOURNAL_MAGIC = 0xd9d505f920a163d7L;
  private static final Pattern NAMED_AS_DATABASE =
      Pattern.compile("(?is).*\\.(db|sqlite3?|mdb|bolt|duckdb)");
  private static final int HEADER_BYTES = 20;
  private static final int LONGEST_PATH = 4096;

  private DatabaseFiles() {}

  /** The first bytes of a database. Immutable. */
  record Header(int pageSize, boolean usesWal) {
    static Optional<Header> read(FileChannel file) throws IOException {
      ByteBuffer bytes = FileBlocks.read(file, 0, HEADER_BYTES);
      int stored = Short.toUnsignedInt(bytes.getShort(16));
      int size = stored == 1 ? 1 << 16 : stored;
      return bytes.slice(0, MAGIC.length).equals(ByteBuffer.wrap(MAGIC))
              && size >= 512
              && Integer.bitCount(size) == 1
          ? Optional.of(new Header(size, bytes.get(19) == 2))
          : Optional.empty();
    }
  }

  static boolean isDatabase(FileTree tree, String path) throws IOException {
    if (!tree.is(path, FileStat.Type.FILE)) {
      return false;
    }
    try (FileChannel file = FileChannel.open(tree.resolve(path), LinkOption.NOFOLLOW_LINKS)) {
      return Header.read(file).isPresent();
    } catch (NoSuchFileException | AccessDeniedException e) {
      return false; // reading it as any other file reports that
    }
  }

  /** Notes a file that has the name of a database, but no commits that Marmot could see. */
  static void checkEngine(FileTree tree, String path) throws IOException {
    if (NAMED_AS_DATABASE.matcher(path).matches()
        && hasBytes(tree, path)
        && !isDatabase(tree, path)) {
      tree.uncopied(
          path,
          "it is encrypted or no SQLite database, so a copy made during a write may be inconsistent; add it to --exclude if the application can rebuild it");
    } else {
      tree.copied(path);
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
    return owner.isPresent() && isDatabase(tree, owner.get());
  }

  static boolean hasBytes(FileTree tree, String path) throws IOException {
    return tree.stat(path)
        .filter(stat -> stat.type() == FileStat.Type.FILE && stat.length() > 0)
        .isPresent();
  }

  /** Whether a path is a database of which a sidecar may hold pages. */
  static boolean hasSidecarPages(FileTree tree, String path) throws IOException {
    return (hasBytes(tree, path + WAL) || isJournalValid(tree, path)) && isDatabase(tree, path);
  }

  /**
   * Whether SQLite would roll the journal back if no writer owned it. One that names a
   * super-journal outside the directory does not count, since SQLite would delete that file.
   */
  static boolean isJournalValid(FileTree tree, String path) throws IOException {
    if (!hasBytes(tree, path + JOURNAL)) {
      return false;
    }
    try (FileChannel journal =
        FileChannel.open(tree.resolve(path + JOURNAL), LinkOption.NOFOLLOW_LINKS)) {
      return FileBlocks.read(journal, 0, Long.BYTES).getLong(0) == JOURNAL_MAGIC
          && superJournal(journal).map(name -> isInside(tree, name)).orElse(true);
    } catch (NoSuchFileException e) {
      return false;
    }
  }

  /** The journal then ends with the name, its length, a checksum and the magic number. */
  private static Optional<String> superJournal(FileChannel journal) throws IOException {
    long trailer = Math.max(0, journal.size() - 16);
    ByteBuffer end = FileBlocks.read(journal, trailer, 16);
    int length = end.getInt(0);
    return end.getLong(8) == JOURNAL_MAGIC
            && length > 0
            && length <= Math.min(trailer, LONGEST_PATH)
        ? Optional.of(
            new String(
                FileBlocks.read(journal, trailer - length, length).array(), StandardCharsets.UTF_8))
        : Optional.empty();
  }

  private static boolean isInside(FileTree tree, String name) {
    String top = tree.root() + "/";
    return name.startsWith(top)
        && FileTree.isSafe(name.substring(top.length()))
        && name.matches("(?s).*-mj\\p{XDigit}+");
  }

  /**
   * Has SQLite roll back an interrupted transaction and empty the write-ahead log, so that the file
   * alone holds the last commit.
   *
   * @return whether it does now
   */
  static boolean recover(FileTree tree, String path) throws IOException {
    if (!hasSidecarPages(tree, path)) {
      return true;
    } else if (hasBytes(tree, path + JOURNAL) && !isJournalValid(tree, path)) {
      return false;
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

  /** The driver would take what follows a question mark in a plain path for options. */
  static String url(Path file) {
    return "jdbc:sqlite:" + file.toUri();
  }
}
