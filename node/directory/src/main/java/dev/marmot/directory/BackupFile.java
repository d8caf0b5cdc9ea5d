package dev.marmot.directory;

import com.dynatrace.hash4j.hashing.HashStream64;
import com.dynatrace.hash4j.hashing.Hashing;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.marmot.proto.v1.DirectoryState;
import dev.marmot.proto.v1.FeedPiece;
import dev.marmot.proto.v1.FileBlock;
import dev.marmot.proto.v1.FileChange;
import dev.marmot.proto.v1.FileEntry;
import dev.marmot.proto.v1.FileOwner;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongConsumer;
import org.sqlite.SQLiteConfig;

/**
 * The backup of a directory: a SQLite file with a manifest and the data of its blocks
 * (docs/reference/formats.md). Confined to one thread.
 */
public final class BackupFile implements AutoCloseable {
  private static final int FORMAT = 1;

  /** Its checksum covers the owners, which an older version would drop. */
  private static final int WITH_OWNERS = 2;

  /** A block of zeros has no data. */
  private static final int WITH_HOLES = 3;

  /** "MrmD", in SQLite's header. */
  private static final int APPLICATION_ID = 0x4d726d44;

  private static final int APPLICATION_ID_OFFSET = 68;
  private static final int PAGE = 256;
  private static final String TABLES =
      """
      CREATE TABLE backup(state BLOB NOT NULL, millis INTEGER, digest INTEGER);
      CREATE TABLE entry(id INTEGER PRIMARY KEY, path TEXT NOT NULL UNIQUE, entry BLOB NOT NULL);
      CREATE TABLE block(entry INTEGER, number INTEGER, hash BLOB NOT NULL, data BLOB NOT NULL,
        PRIMARY KEY(entry, number));
      CREATE TABLE missing(entry INTEGER, number INTEGER, hash BLOB NOT NULL,
        PRIMARY KEY(entry, number)) WITHOUT ROWID;
      """;

  private final Path file;
  private final ManifestSql sql;
  private DirectoryState state = DirectoryState.getDefaultInstance();

  /** Whether the cut whose pieces are being applied has an effect. */
  private boolean accepted;

  private long format;
  private PathScope scope = PathScope.ALL;

  /** What a backup holds. Immutable. */
  public record Contents(long position, Instant time, long files, long bytes) {}

  /** A path of the backup. Immutable. */
  record Item(long id, FileEntry entry) {}

  /** A block whose data it lacks. Immutable. */
  record Missing(Item item, long number, ByteString hash) {}

  /** Sees the paths, each parent before its children. */
  @FunctionalInterface
  interface Visitor {
    void visit(List<Item> items) throws IOException;
  }

  /** Only scratch files are written, so there is no journal. */
  private BackupFile(Path file, boolean writes) {
    SQLiteConfig config = new SQLiteConfig();
    config.setReadOnly(!writes);
    if (writes) {
      config.setPageSize(1 << 16);
      config.setJournalMode(SQLiteConfig.JournalMode.OFF);
      config.setSynchronous(SQLiteConfig.SynchronousMode.OFF);
    }
    this.file = file;
    this.sql =
        new ManifestSql(
            file,
            config,
            why ->
                "cannot use the backup %s: %s; check the file and its disk".formatted(file, why));
  }

  /** Whether a file is one, damaged or not. */
  public static boolean isBackup(Path file) throws IOException {
    if (!Files.isRegularFile(file)) {
      return false;
    }
    try (FileChannel channel = FileChannel.open(file)) {
      return FileBlocks.read(channel, APPLICATION_ID_OFFSET, Integer.BYTES).getInt(0)
          == APPLICATION_ID;
    }
  }

  /** Begins one in an empty file, with what a manifest has committed. All blocks are missing. */
  static BackupFile begin(Path file, Path manifest) throws IOException {
    try (BackupFile empty = new BackupFile(file, true)) {
      empty.createTables();
      empty.sql.update("ATTACH ? AS live", manifest.toString());
      empty.sql.update("INSERT INTO backup(state) SELECT state FROM live.state");
      empty.sql.update(
          "INSERT INTO main.entry SELECT id, path, entry FROM live.entry WHERE kind > 0");
      empty.sql.update(
          "INSERT INTO main.missing SELECT entry, number, hash FROM live.block WHERE hash != ?",
          FileBlocks.ZEROS_HASH);
      empty.sql.update(
          "INSERT INTO main.block SELECT entry, number, hash, x'' FROM live.block WHERE hash = ?",
          FileBlocks.ZEROS_HASH);
      empty.sql.commit();
    }
    return open(file, true);
  }

  /** Begins one without paths in an empty file. */
  static BackupFile begin(Path file, DirectoryState state) throws IOException {
    try (BackupFile empty = new BackupFile(file, true)) {
      empty.createTables();
      empty.sql.update("INSERT INTO backup(state) VALUES(?)", state.toByteString());
      empty.sql.commit();
    }
    return open(file, true);
  }

  private void createTables() {
    sql.execute(
        TABLES + "PRAGMA application_id=" + APPLICATION_ID + ";PRAGMA user_version=" + FORMAT);
  }

  /**
   * Opens an existing one.
   *
   * @param writes whether it is a scratch copy, to which changes are applied
   */
  public static BackupFile open(Path file, boolean writes) throws IOException {
    BackupFile backup = new BackupFile(file, writes);
    try {
      backup.format = backup.sql.number("PRAGMA user_version");
      if (backup.format < FORMAT || backup.format > WITH_HOLES) {
        throw new IOException(
            "cannot use the backup %s: a newer version has written it; use that version"
                .formatted(file));
      }
      backup.state =
          backup
              .sql
              .query("SELECT state FROM backup", row -> DirectoryState.parseFrom(row.getBytes(1)))
              .stream()
              .findAny()
              .orElseThrow(() -> backup.damaged("its position"));
      if (backup.sql.number("SELECT count(*) FROM sqlite_schema WHERE name = 'scope'") > 0) {
        backup.scope =
            new PathScope(backup.sql.query("SELECT path FROM scope", row -> row.getString(1)));
      }
      return backup;
    } catch (IOException | RuntimeException e) {
      backup.close();
      throw e;
    }
  }

  private IOException damaged(String what) {
    return new IOException(
        "cannot use the backup %s: %s is damaged; use another backup".formatted(file, what));
  }

  /** The part of the directory that it holds. A restore leaves the rest alone. */
  public PathScope scope() {
    return scope;
  }

  /** Whether it holds all of a path. */
  public boolean has(String path) {
    return scope.contains(path)
        && sql.number("SELECT count(*) FROM entry WHERE path = ?", path) > 0;
  }

  /** No data is missing outside these paths, and {@link #seal} drops their entries. */
  void limitTo(PathScope part) throws IOException {
    if (!part.paths().isEmpty()) {
      scope = part;
      sql.update("CREATE TABLE scope(path TEXT NOT NULL)");
      part.paths().forEach(path -> sql.update("INSERT INTO scope VALUES(?)", path));
      forEachOutsideScope(id -> truncate(id, 0));
    }
  }

  private void forEachOutsideScope(LongConsumer action) throws IOException {
    visit(
        items ->
            items.stream()
                .filter(
                    item ->
                        !scope.contains(item.entry().getPath())
                            && !scope.isBelow(item.entry().getPath()))
                .forEach(item -> action.accept(item.id())));
  }

  ManifestSql sql() {
    return sql;
  }

  DirectoryState state() {
    return state;
  }

  Optional<FileEntry> top() {
    return Optional.of(state.getTop()).filter(top -> state.hasTop());
  }

  long position() {
    return state.getPosition();
  }

  /** Follows the order log by one piece of a {@link CutCursor}. */
  public void apply(FeedPiece piece) throws IOException {
    if (piece.hasItem()) {
      DirectoryState next = Acceptance.after(state, piece.getItem(), Set.of());
      accepted = next.getCuts() > state.getCuts();
      state = next;
    } else if (accepted) {
      Pieces.unpack(piece.getCutPiece()).getChangesList().forEach(this::apply);
    }
    if (piece.getLast()) {
      removeBelow(FileTree.TOP); // only detached files begin with a slash

      state = state.toBuilder().setPosition(piece.getPosition()).build();
      accepted = false;
    }
  }

  void apply(FileChange change) {
    Manifest.check(change);
    FileEntry entry = change.getEntry();
    String path = entry.getPath();
    if (change.getMove() != 0 && entry.getKind() == FileEntry.Kind.REMOVED) {
      rename(path, Manifest.detached(change.getMove()));
      return;
    } else if (change.getMove() != 0) {
      sql.query("SELECT id FROM entry WHERE path = ?", row -> row.getLong(1), path)
          .forEach(this::remove);
      rename(Manifest.detached(change.getMove()), path);
    }
    if (entry.getKind() != FileEntry.Kind.DIRECTORY) {
      removeBelow(path);
    }
    sql.update(
        "INSERT INTO entry(path, entry) VALUES(?1, ?2) ON CONFLICT DO UPDATE SET entry = ?2",
        path,
        entry.toByteString());
    long id = sql.number("SELECT id FROM entry WHERE path = ?", path);
    if (entry.getKind() == FileEntry.Kind.REMOVED) {
      remove(id);
    } else {
      truncate(id, FileBlocks.count(entry));
      change.getBlocksList().forEach(block -> put(id, block));
    }
  }

  private void put(long id, FileBlock block) {
    ByteString hash = FileBlocks.hash(block);
    if (block.getData().isEmpty() && !hash.equals(FileBlocks.ZEROS_HASH)) {
      sql.update("DELETE FROM block WHERE entry = ? AND number = ?", id, block.getNumber());
      sql.update("REPLACE INTO missing VALUES(?, ?, ?)", id, block.getNumber(), hash);
    } else {
      put(id, block.getNumber(), hash, block.getData());
    }
  }

  private void rename(String from, String to) {
    sql.update("UPDATE entry SET path = ? WHERE path = ?", to, from);
  }

  /** '0' follows '/'. */
  private void removeBelow(String path) {
    sql.query(
            "SELECT id FROM entry WHERE path > ? AND path < ?",
            row -> row.getLong(1),
            path + "/",
            path + "0")
        .forEach(this::remove);
  }

  private void remove(long id) {
    truncate(id, 0);
    sql.update("DELETE FROM entry WHERE id = ?", id);
  }

  private void truncate(long id, long blocks) {
    sql.update("DELETE FROM block WHERE entry = ? AND number >= ?", id, blocks);
    sql.update("DELETE FROM missing WHERE entry = ? AND number >= ?", id, blocks);
  }

  void put(long id, long number, ByteString hash, ByteString data) {
    sql.update("REPLACE INTO block VALUES(?, ?, ?, ?)", id, number, hash, data);
    sql.update("DELETE FROM missing WHERE entry = ? AND number = ?", id, number);
  }

  /** Some missing blocks that follow one, or the first ones. */
  List<Missing> missing(Optional<Missing> after) {
    return sql.query(
        "SELECT id, entry.entry, number, hash FROM missing JOIN entry ON id = missing.entry"
            + " WHERE (missing.entry, number) > (?, ?) ORDER BY missing.entry, number LIMIT ?",
        row -> new Missing(item(row), row.getLong(3), ByteString.copyFrom(row.getBytes(4))),
        after.map(last -> last.item().id()).orElse(0L),
        after.map(Missing::number).orElse(0L),
        PAGE);
  }

  private static Item item(ResultSet row) throws SQLException, InvalidProtocolBufferException {
    return new Item(row.getLong(1), FileEntry.parseFrom(row.getBytes(2)));
  }

  void visit(Visitor visitor) throws IOException {
    String last = FileTree.TOP;
    while (true) {
      List<Map.Entry<String, Item>> page =
          sql.query(
              "SELECT id, entry, path FROM entry WHERE path > ? ORDER BY path LIMIT ?",
              row -> Map.entry(row.getString(3), item(row)),
              last,
              PAGE);
      if (page.isEmpty()) {
        return;
      }
      visitor.visit(page.stream().map(Map.Entry::getValue).toList());
      last = page.get(page.size() - 1).getKey();
    }
  }

  /** Fails unless the block is there, with its length and hash. Empty for a hole. */
  byte[] block(Item item, long number) throws IOException {
    FileEntry entry = item.entry();
    long length = Math.min(entry.getBlockSize(), entry.getLength() - number * entry.getBlockSize());
    return sql
        .query(
            "SELECT hash, data FROM block WHERE entry = ? AND number = ? AND length(data) IN (?, 0)",
            row -> Map.entry(ByteString.copyFrom(row.getBytes(1)), row.getBytes(2)),
            item.id(),
            number,
            length)
        .stream()
        .filter(
            block ->
                block
                    .getKey()
                    .equals(
                        block.getValue().length == 0
                            ? FileBlocks.ZEROS_HASH
                            : FileBlocks.hash(block.getValue())))
        .findAny()
        .orElseThrow(() -> damaged(entry.getPath()))
        .getValue();
  }

  /** Reads all of it, and records its position and checksum. */
  public Contents seal(Instant time) throws IOException {
    forEachOutsideScope(this::remove);
    format = state.hasTop() ? WITH_OWNERS : FORMAT;
    visit(
        items ->
            format =
                items.stream().anyMatch(item -> item.entry().hasOwner()) ? WITH_OWNERS : format);
    if (sql.number("SELECT EXISTS(SELECT 1 FROM block WHERE length(data) = 0)") == 1) {
      format = WITH_HOLES;
    }
    sql.execute("PRAGMA user_version=" + format);
    HashStream64 digest = Hashing.xxh3_64().hashStream();
    Contents contents = readAll(time, digest);
    sql.update(
        "UPDATE backup SET state = ?, millis = ?, digest = ?",
        state.toByteString(),
        time.toEpochMilli(),
        digest.getAsLong());
    sql.commit();
    return contents;
  }

  /** Reads all of it, and fails unless it is what was saved. */
  public Contents inspect() throws IOException {
    HashStream64 digest = Hashing.xxh3_64().hashStream();
    Contents contents =
        readAll(Instant.ofEpochMilli(sql.number("SELECT millis FROM backup")), digest);
    if (digest.getAsLong() != sql.number("SELECT digest FROM backup")) {
      throw damaged("its list of files");
    }
    return contents;
  }

  private Contents readAll(Instant time, HashStream64 digest) throws IOException {
    LongSummaryStatistics lengths = new LongSummaryStatistics();
    visit(
        items -> {
          for (Item item : items) {
            FileEntry entry = item.entry();
            Manifest.check(FileChange.newBuilder().setEntry(entry).build());
            digest
                .putString(entry.getPath())
                .putString(entry.getTarget())
                .putInt(entry.getKindValue())
                .putInt(entry.getMode())
                .putLong(entry.getModifiedNanos());
            putOwner(digest, entry);
            for (long number = 0; number < FileBlocks.count(entry); number++) {
              digest.putByteArray(block(item, number));
            }
            if (FileBlocks.hasContent(entry)) {
              lengths.accept(entry.getLength());
            }
          }
        });
    putOwner(digest, state.getTop());
    return new Contents(position(), time, lengths.getCount(), lengths.getSum());
  }

  private void putOwner(HashStream64 digest, FileEntry entry) {
    if (format >= WITH_OWNERS) {
      FileOwner owner = entry.getOwner();
      digest
          .putString(owner.getUser())
          .putInt(owner.getUid())
          .putString(owner.getGroup())
          .putInt(owner.getGid())
          .putInt(entry.getMode() | entry.getSpecialMode());
    }
  }

  @Override
  public void close() {
    sql.close();
  }
}
