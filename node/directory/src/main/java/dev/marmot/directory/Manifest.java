package dev.marmot.directory;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import dev.marmot.proto.v1.DirectoryState;
import dev.marmot.proto.v1.DirectoryStatus;
import dev.marmot.proto.v1.FileBlock;
import dev.marmot.proto.v1.FileChange;
import dev.marmot.proto.v1.FileEntry;
import java.nio.file.Path;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * What the cluster has at one position: each path with its metadata and block hashes. It also
 * records how far this node's files are from that. A SQLite database in the node's directory.
 */
final class Manifest implements AutoCloseable {
  private static final int FORMAT = 2;
  private static final String TABLES =
      """
      CREATE TABLE state(id INTEGER PRIMARY KEY, state BLOB NOT NULL, syncs INTEGER NOT NULL);
      CREATE TABLE entry(id INTEGER PRIMARY KEY, path TEXT NOT NULL UNIQUE, parent TEXT NOT NULL,
        kind INTEGER NOT NULL, length INTEGER NOT NULL, entry BLOB NOT NULL,
        stamp INTEGER NOT NULL DEFAULT 0, status INTEGER NOT NULL);
      CREATE INDEX entry_parent ON entry(parent);
      CREATE INDEX entry_kind ON entry(kind);
      CREATE INDEX entry_unrestored ON entry(path) WHERE status > 0;
      CREATE INDEX entry_differing ON entry(status) WHERE status > 2;
      CREATE TABLE block(entry INTEGER, number INTEGER, hash BLOB NOT NULL,
        PRIMARY KEY(entry, number)) WITHOUT ROWID;
      CREATE TABLE missing(entry INTEGER, number INTEGER, log INTEGER NOT NULL,
        place INTEGER NOT NULL, PRIMARY KEY(entry, number)) WITHOUT ROWID;
      CREATE INDEX missing_from_peers ON missing(log) WHERE log < 0;
      """;
  private static final String ITEMS = "SELECT id, entry, stamp, status FROM entry ";

  private final Path file;
  private ManifestSql sql;
  private DirectoryState state = DirectoryState.getDefaultInstance();
  private DirectoryState stored = DirectoryState.getDefaultInstance();

  /** How a path on the disk relates to its entry. */
  enum Status {
    /** Equal, if it still has its stamp. */
    RESTORED(0),
    /** The entry has changed since. */
    BEHIND(1),
    /** This process writes it. */
    CLAIMED(2),
    /** An earlier process was writing it. */
    INTERRUPTED(3),
    /** It may hold data that the cluster has not seen. */
    DIFFERING(4);

    private final int code;

    Status(int code) {
      this.code = code;
    }

    private static Status of(int code) {
      return Stream.of(values()).filter(status -> status.code == code).findAny().orElseThrow();
    }
  }

  /** A row. Its entry is REMOVED while the path has yet to leave the disk. Immutable. */
  record Item(long id, FileEntry entry, long stamp, Status status) {
    String path() {
      return entry.getPath();
    }

    FileEntry.Kind kind() {
      return entry.getKind();
    }
  }

  /** Where the data of a block is: in a log entry, a staged file or on other nodes. Immutable. */
  record Source(int log, long index) {
    static final Source PEERS = new Source(-1, 0);

    /** In place of a log; the index is the id of the file. */
    private static final int STAGED = Integer.MAX_VALUE;

    boolean isStaged() {
      return log == STAGED;
    }
  }

  /** A block that the file on the disk lacks. Immutable. */
  record Missing(long number, ByteString hash, Source source) {}

  /** Opens it, or creates an empty one. */
  Manifest(Path file) {
    this.file = file;
    this.sql = new ManifestSql(file);
    long format = sql.number("PRAGMA user_version");
    if (format == 0) {
      state = DirectoryState.newBuilder().setPosition(-1).build();
      sql.execute("BEGIN;" + TABLES + "PRAGMA user_version=" + FORMAT + ";COMMIT");
    } else if (format > FORMAT) {
      sql.close();
      throw new IllegalStateException(
          "cannot read %s: a newer version has written it; upgrade this node".formatted(file));
    }
    sql.execute(PendingMoves.TABLE);
    load();
  }

  private void load() {
    stored =
        sql
            .query("SELECT state FROM state", row -> DirectoryState.parseFrom(row.getBytes(1)))
            .stream()
            .findAny()
            .orElseGet(() -> DirectoryState.newBuilder().setPosition(-1).build());
    state = stored;
  }

  /** A second view, which shows only what is committed. */
  Manifest committedView() {
    return new Manifest(file);
  }

  PendingMoves moves() {
    return new PendingMoves(sql);
  }

  DirectoryState state() {
    return state;
  }

  /** Stored by the next commit. */
  void state(DirectoryState next) {
    state = next;
  }

  /** Atomic, but durable only after {@link #sync}. */
  void commit() {
    if (!state.equals(stored)) {
      sql.update("REPLACE INTO state VALUES(1, ?, 0)", state.toByteString());
    }
    if (sql.isWriting()) {
      sql.commit();
    }
    stored = state;
  }

  /** Commits, and returns when all commits are on the disk. */
  void sync() {
    commit();
    sql.execute("PRAGMA synchronous=FULL");
    sql.update(
        "INSERT INTO state VALUES(1, ?, 0) ON CONFLICT DO UPDATE SET syncs = syncs + 1",
        state.toByteString());
    sql.commit();
    sql.execute("PRAGMA synchronous=NORMAL");
  }

  /** Returns to the last commit, also after a failure. */
  void rollback() {
    sql.close();
    sql = new ManifestSql(file);
    load();
  }

  private static Item item(ResultSet row) throws SQLException, InvalidProtocolBufferException {
    return new Item(
        row.getLong(1),
        FileEntry.parseFrom(row.getBytes(2)),
        row.getLong(3),
        Status.of(row.getInt(4)));
  }

  Optional<Item> find(String path) {
    return sql.query(ITEMS + "WHERE path = ?", Manifest::item, path).stream().findAny();
  }

  boolean is(String path, FileEntry.Kind kind) {
    return find(path).filter(item -> item.kind() == kind).isPresent();
  }

  List<String> children(String path) {
    return sql.query("SELECT path FROM entry WHERE parent = ?", row -> row.getString(1), path);
  }

  /** The next rows in the order of their paths, in which a parent precedes its children. */
  List<Item> after(String path, int most) {
    return sql.query(ITEMS + "WHERE path > ? ORDER BY path LIMIT ?", Manifest::item, path, most);
  }

  /** The same, before another path if there is one. */
  List<Item> between(String path, Optional<String> end, int most) {
    return end.isEmpty()
        ? after(path, most)
        : sql.query(
            ITEMS + "WHERE path > ? AND path < ? ORDER BY path LIMIT ?",
            Manifest::item,
            path,
            end.get(),
            most);
  }

  /** The next paths to write: first those to remove, each before its parent. */
  List<Item> unrestored(int most) {
    List<Item> removed =
        sql.query(ITEMS + "WHERE kind = 0 ORDER BY path DESC LIMIT ?", Manifest::item, most);
    return removed.isEmpty()
        ? sql.query(ITEMS + "WHERE status > 0 ORDER BY path LIMIT ?", Manifest::item, most)
        : removed;
  }

  boolean has(FileEntry.Kind kind) {
    return exists("entry WHERE kind = " + kind.getNumber());
  }

  boolean hasFiles() {
    return has(FileEntry.Kind.FILE) || has(FileEntry.Kind.DATABASE);
  }

  boolean isRestored() {
    return !exists("entry WHERE status > 0");
  }

  /** Whether a path holds something else than this node has left there. */
  boolean hasDifferences() {
    return exists("entry WHERE status > 2 AND status = " + Status.DIFFERING.code);
  }

  /** Whether the Raft logs may not be enough to restore the files. */
  boolean needsPeers() {
    return exists("entry WHERE status > 2") || exists("missing WHERE log < 0");
  }

  /** Some paths that lack blocks which no Raft log has. */
  List<String> missingFromPeers() {
    return sql.query(
        "SELECT path FROM entry WHERE id IN (SELECT entry FROM missing WHERE log < 0) ORDER BY path LIMIT 10",
        row -> row.getString(1));
  }

  private boolean exists(String rows) {
    return sql.number("SELECT EXISTS(SELECT 1 FROM " + rows + ")") == 1;
  }

  long entries() {
    return sql.number("SELECT count(*) FROM entry");
  }

  DirectoryStatus.Builder totals() {
    long missing = 0;
    for (long bytes :
        sql.query(
            "SELECT entry.entry, count(*) FROM missing JOIN entry ON id = missing.entry GROUP BY id",
            row -> {
              FileEntry entry = FileEntry.parseFrom(row.getBytes(1));
              return Math.min(entry.getLength(), entry.getBlockSize() * row.getLong(2));
            })) {
      missing += bytes;
    }
    return sql.query(
            "SELECT count(*), total(kind = 3), total(length) FROM entry WHERE kind IN (2, 3)",
            row ->
                DirectoryStatus.newBuilder()
                    .setFiles(row.getLong(1))
                    .setDatabases(row.getLong(2))
                    .setBytes(row.getLong(3)))
        .get(0)
        .setMissingBytes(missing);
  }

  /** Empty bytes if it has no such block. */
  ByteString hash(long id, long number) {
    return sql
        .query(
            "SELECT hash FROM block WHERE entry = ? AND number = ?",
            row -> UnsafeByteOperations.unsafeWrap(row.getBytes(1)),
            id,
            number)
        .stream()
        .findAny()
        .orElse(ByteString.EMPTY);
  }

  /** The hashes of consecutive blocks, as far as it has them; none if one in between is missing. */
  ByteString hashes(long id, long first, int count) {
    return sql
        .query(
            "SELECT CAST(group_concat(hash, '') AS BLOB) FROM (SELECT number, hash FROM block"
                + " WHERE entry = ?1 AND number >= ?2 AND number < ?2 + ?3 ORDER BY number) HAVING max(number) + 1 = ?2 + count(*)",
            row -> UnsafeByteOperations.unsafeWrap(row.getBytes(1)),
            id,
            first,
            count)
        .stream()
        .findAny()
        .orElse(ByteString.EMPTY);
  }

  List<Item> longerThan(long bytes) {
    return sql.query(ITEMS + "WHERE length > ?", Manifest::item, bytes);
  }

  List<Item> databases() {
    return sql.query(ITEMS + "WHERE kind = 3", Manifest::item);
  }

  /** The files and databases that have one of these lengths. */
  List<String> withLengths(Set<Long> lengths) {
    return sql.query(
        "SELECT path FROM entry WHERE kind IN (2, 3) AND length IN (SELECT value FROM json_each(?))",
        row -> row.getString(1),
        lengths.toString());
  }

  /** Records what the primary has found on its own disk. Returns the id of the row. */
  long capture(FileEntry entry) {
    long id = put(entry, Status.RESTORED);
    sql.update("DELETE FROM entry WHERE kind = 0");
    return id;
  }

  void capture(long id, long number, ByteString hash) {
    sql.update("REPLACE INTO block VALUES(?, ?, ?)", id, number, hash);
  }

  /** Records a change that this node's files have yet to follow. */
  void apply(FileChange change, Source source) {
    FileEntry entry = change.getEntry();
    check(change);
    if (change.getMove() != 0) {
      move(entry, change.getMove(), Status.BEHIND);
    }
    Optional<Item> same =
        source.equals(Source.PEERS)
            ? find(entry.getPath()).filter(item -> item.entry().equals(entry))
            : Optional.empty();
    long id = same.isPresent() ? same.get().id() : put(entry, Status.BEHIND);
    for (FileBlock block : change.getBlocksList()) {
      ByteString hash = FileBlocks.hash(block);
      Source from = source;
      if (block.getData().isEmpty() && !hash.equals(FileBlocks.ZEROS_HASH)) {
        long staged = block.getStagedFile();
        from = staged == 0 ? Source.PEERS : new Source(Source.STAGED, staged);
      }
      if (source.equals(Source.PEERS)) {
        if (hash.equals(hash(id, block.getNumber()))) {
          continue;
        }
        sql.update("UPDATE entry SET status = max(status, 1) WHERE id = ?", id);
      }
      capture(id, block.getNumber(), hash);
      sql.update(
          "REPLACE INTO missing VALUES(?, ?, ?, ?)",
          id,
          block.getNumber(),
          from.log(),
          from.index());
    }
  }

  /** The path of a file between the two halves of its rename. No other path begins with a slash. */
  static String detached(int move) {
    return "/" + move;
  }

  /**
   * One half of a rename. The row keeps its blocks. On a standby, stamp and status stay with the
   * path on the disk.
   *
   * @param least RESTORED on the primary
   */
  void move(FileEntry entry, int move, Status least) {
    boolean detaches = entry.getKind() == FileEntry.Kind.REMOVED;
    Item moved =
        find(detaches ? entry.getPath() : detached(move)).orElseThrow(() -> malformed(entry));
    if (detaches) {
      sql.update(
          "UPDATE entry SET path = ?, parent = '/' WHERE id = ?", detached(move), moved.id());
      if (least != Status.RESTORED) {
        inherit(put(entry, least), moved);
        moves().add(moved);
      }
      return;
    }
    put(removal(entry.getPath()), least);
    Item replaced = find(entry.getPath()).orElseThrow();
    forget(replaced.id());
    sql.update(
        "UPDATE entry SET path = ?, parent = ?, entry = ? WHERE id = ?",
        entry.getPath(),
        FileTree.parent(entry.getPath()),
        entry.toByteString(),
        moved.id());
    if (least == Status.RESTORED) {
      sql.update("DELETE FROM entry WHERE kind = 0");
    } else {
      inherit(moved.id(), replaced);
    }
  }

  private void inherit(long id, Item former) {
    sql.update(
        "UPDATE entry SET stamp = ?, status = max(?, 1) WHERE id = ?",
        former.stamp(),
        former.status().code,
        id);
  }

  /** Call at the end of a cut. */
  void dropDetached() {
    children("/").forEach(path -> forget(put(removal(path), Status.RESTORED)));
  }

  private static IllegalStateException malformed(FileEntry entry) {
    return new IllegalStateException(
        "cannot apply a change of %s: it is malformed or leaves the directory; report this"
            .formatted(entry.getPath()));
  }

  static void check(FileChange change) {
    FileEntry entry = change.getEntry();
    boolean sized = entry.getBlockSize() > 0 && entry.getBlockSize() <= FileBlocks.FILE_BLOCK_BYTES;
    if (!FileTree.isSafe(entry.getPath())
        || entry.getKind() == FileEntry.Kind.UNRECOGNIZED
        || (FileBlocks.hasContent(entry) && !sized)
        || change.getBlocksList().stream()
            .anyMatch(
                block -> block.getNumber() < 0 || block.getNumber() >= FileBlocks.count(entry))) {
      throw malformed(entry);
    }
  }

  private long put(FileEntry entry, Status least) {
    Optional<Item> found = find(entry.getPath());
    if (found.isEmpty()) {
      sql.update(
          "INSERT INTO entry(path, parent, kind, length, entry, status) VALUES(?, ?, ?, ?, ?, ?)",
          entry.getPath(),
          FileTree.parent(entry.getPath()),
          entry.getKindValue(),
          entry.getLength(),
          entry.toByteString(),
          least.code);
      return sql.number("SELECT last_insert_rowid()");
    }
    Item before = found.get();
    if (before.kind() == FileEntry.Kind.DIRECTORY && entry.getKind() != FileEntry.Kind.DIRECTORY) {
      children(entry.getPath()).forEach(child -> put(removal(child), least));
    }
    boolean sameBlocks =
        before.kind() == entry.getKind() && before.entry().getBlockSize() == entry.getBlockSize();
    long kept = sameBlocks ? FileBlocks.count(entry) : 0;
    if (kept < FileBlocks.count(before.entry())) {
      sql.update("DELETE FROM block WHERE entry = ? AND number >= ?", before.id(), kept);
      sql.update("DELETE FROM missing WHERE entry = ? AND number >= ?", before.id(), kept);
    }
    if (before.kind() != entry.getKind()) {
      sql.update("UPDATE entry SET kind = ? WHERE id = ?", entry.getKindValue(), before.id());
    }
    sql.update(
        "UPDATE entry SET length = ?, entry = ?, stamp = ?, status = max(status, ?) WHERE id = ?",
        entry.getLength(),
        entry.toByteString(),
        least == Status.RESTORED ? FileStat.UNVERIFIED : before.stamp(),
        least.code,
        before.id());
    return before.id();
  }

  static FileEntry removal(String path) {
    return FileEntry.newBuilder().setPath(path).build();
  }

  /** Records a path on the disk that the cluster does not have. */
  void addStray(String path) {
    put(removal(path), Status.DIFFERING);
  }

  void status(long id, Status status) {
    sql.update("UPDATE entry SET status = ? WHERE id = ?", status.code, id);
  }

  /** The disk has what the entry says, durably. */
  void restored(long id, long stamp) {
    moves().abandon(id);
    sql.update("DELETE FROM missing WHERE entry = ?", id);
    sql.update("UPDATE entry SET status = 0, stamp = ? WHERE id = ?", stamp, id);
  }

  /** A removed path has left the disk. */
  void forget(long id) {
    moves().abandon(id);
    sql.update("DELETE FROM entry WHERE id = ?", id);
  }

  /** Ends the claims, whose writes may have broken off. */
  void interruptClaims() {
    sql.update("UPDATE entry SET status = 3 WHERE status > 0 AND status = 2");
  }

  /** The files count from now on, so each difference is a change to send. */
  void keepDifferences() {
    moves().abandonAll();
    sql.update("DELETE FROM missing");
    sql.update("DELETE FROM entry WHERE kind = 0");
    sql.update("UPDATE entry SET status = 0, stamp = 0 WHERE status > 0");
  }

  List<Missing> missing(long id, int most) {
    return sql.query(
        "SELECT number, hash, log, place FROM missing JOIN block USING(entry, number)"
            + " WHERE entry = ? ORDER BY number LIMIT ?",
        row ->
            new Missing(
                row.getLong(1),
                UnsafeByteOperations.unsafeWrap(row.getBytes(2)),
                new Source(row.getInt(3), row.getLong(4))),
        id,
        most);
  }

  /** The ids of the staged files that have missing blocks. */
  Set<Long> stagedFiles() {
    return Set.copyOf(
        sql.query(
            "SELECT DISTINCT place FROM missing WHERE log = " + Source.STAGED,
            row -> row.getLong(1)));
  }

  /** The staged file that has all blocks of a row but those of zeros, if all are missing. */
  Optional<Source> soleStagedFile(long id) {
    List<Source> sources =
        sql.query(
            "SELECT DISTINCT log, place FROM block LEFT JOIN missing USING(entry, number)"
                + " WHERE entry = ? AND (hash != ? OR log IS NULL) LIMIT 2",
            row -> new Source(row.getInt(1), row.getLong(2)),
            id,
            FileBlocks.ZEROS_HASH);
    return sources.stream().filter(source -> sources.size() == 1 && source.isStaged()).findAny();
  }

  /** A row's blocks from that source are no longer there. */
  void expectFromPeers(long id, Source source) {
    sql.update(
        "UPDATE missing SET log = -1, place = 0 WHERE entry = ? AND log = ? AND place = ?",
        id,
        source.log(),
        source.index());
  }

  /** Returns false if the block was known to be missing. */
  boolean miss(long id, long number) {
    return sql.update("INSERT OR IGNORE INTO missing VALUES(?, ?, -1, 0)", id, number) > 0;
  }

  /** Exactly these blocks are missing. Returns whether one of them was not known to be. */
  boolean missOnly(long id, BitSet blocks) {
    boolean surprise = false;
    int end = 0;
    for (int block = blocks.nextSetBit(0); block >= 0; block = blocks.nextSetBit(end)) {
      if (block > end) {
        found(id, end, block);
      }
      surprise |= miss(id, block);
      end = block + 1;
    }
    found(id, end, Long.MAX_VALUE);
    return surprise;
  }

  private void found(long id, long from, long to) {
    sql.update("DELETE FROM missing WHERE entry = ? AND number >= ? AND number < ?", id, from, to);
  }

  void missAll(long id) {
    sql.update(
        "INSERT OR IGNORE INTO missing SELECT entry, number, -1, 0 FROM block WHERE entry = ?", id);
  }

  /** The block is no longer missing. */
  void found(long id, long number) {
    found(id, number, number + 1);
  }

  /** The same for all blocks from a source. */
  void found(long id, Source source) {
    sql.update(
        "DELETE FROM missing WHERE entry = ? AND log = ? AND place = ?",
        id,
        source.log(),
        source.index());
  }

  @Override
  public void close() {
    sql.close();
  }
}
