package dev.marmot.sqlite.file.kept;

import dev.marmot.sqlite.ConflictHead;
import dev.marmot.sqlite.LoggedConflict;
import dev.marmot.sqlite.file.bookkeeping.StoredReferences;
import dev.marmot.sqlite.file.db.OwnTable;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.db.ValueFiles;
import dev.marmot.sqlite.file.db.Waiting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.sqlite.SQLiteConfig;

/**
 * Lost rows that no longer fit the conflict table, in a directory of SQLite files that each have
 * such a table. Entries are numbered anew, across files; a file is named after its first id. The
 * operator may remove files at any time. Not thread-safe.
 */
public final class ConflictArchive {
  private static final Pattern NAME = Pattern.compile("conflicts-([0-9]{12})\\.db");
  private static final int BUSY_MILLIS = 1_000;

  private final Path directory;
  private final Map<Path, Segment> known = new HashMap<>();

  /**
   * One file. Immutable.
   *
   * @param lowest position of its entries
   * @param highest position of its entries
   */
  public record Segment(
      Path file, long firstId, long entries, long bytes, long lowest, long highest) {
    /** The id that follows its last one. */
    public long nextId() {
      return firstId + entries;
    }
  }

  /** The caller has made the directory durable; it is created again if the operator moves it. */
  public ConflictArchive(Path directory) {
    this.directory = directory.toAbsolutePath();
  }

  public Path directory() {
    return directory;
  }

  /** The files, oldest first. */
  public List<Segment> segments() throws IOException, SQLException {
    if (!Files.isDirectory(directory)) {
      return new ArrayList<>();
    }
    List<Path> files;
    try (Stream<Path> all = Files.list(directory)) {
      files = all.sorted().toList();
    }
    known.keySet().retainAll(new HashSet<>(files));
    List<Segment> segments = new ArrayList<>();
    for (Path file : files) {
      Matcher name = NAME.matcher(file.getFileName().toString());
      if (name.matches()) {
        if (!known.containsKey(file)) {
          known.put(file, read(file, Long.parseLong(name.group(1))));
        }
        segments.add(known.get(file));
      }
    }
    return segments;
  }

  private static Segment read(Path file, long firstId) throws IOException, SQLException {
    List<Segment> found = new ArrayList<>(List.of(new Segment(file, firstId, 0, 0, 0, -1)));
    try (Connection connection = connect(file)) {
      if (OwnTable.CONFLICT.exists(connection)) { // not if its first transaction failed
        long bytes = Files.size(file);
        try (Query query =
            new Query(
                connection,
                "SELECT max(id)+1-?1,min(position),max(position) FROM __marmot_conflict")) {
          query
              .bind(1, firstId)
              .forEach(
                  row ->
                      found.set(
                          0,
                          new Segment(
                              file, firstId, row.number(0), bytes, row.number(1), row.number(2))));
        }
      }
    } catch (SQLException e) {
      throw new SQLException(file + ": " + e.getMessage(), e);
    }
    return found.get(0);
  }

  static Connection connect(Path file) throws SQLException {
    SQLiteConfig config = new SQLiteConfig();
    config.setBusyTimeout(BUSY_MILLIS);
    return config.createConnection("jdbc:sqlite:" + file.toUri());
  }

  /**
   * Adds the entries that are not archived yet. They are on disk when this returns.
   *
   * @param segmentBytes size from which a file takes no more entries
   */
  public void append(List<ConflictRow> rows, long segmentBytes) throws IOException, SQLException {
    Set<ConflictHead> lacking =
        new HashSet<>(lacking(rows.stream().map(ConflictRow::head).toList()));
    if (lacking.isEmpty()) {
      return;
    }
    Files.createDirectories(directory);
    List<Segment> segments = segments();
    Segment last = segments.isEmpty() ? null : segments.get(segments.size() - 1);
    long id = last == null ? 1 : last.nextId();
    Path file =
        last != null && last.bytes() < segmentBytes
            ? last.file()
            : directory.resolve(String.format(Locale.ROOT, "conflicts-%012d.db", id));
    known.remove(file);
    try (Connection connection = connect(file)) {
      Statements.execute(connection, "PRAGMA synchronous=EXTRA"); // syncs the directory, too
      List<ConflictRow> added = rows.stream().filter(row -> lacking.contains(row.head())).toList();
      var unused = Waiting.immediately(connection, "archive", () -> insert(connection, added, id));
    }
  }

  private static long insert(Connection connection, List<ConflictRow> rows, long firstId)
      throws SQLException {
    OwnTable.CONFLICT.create(connection);
    Statements.execute(
        connection, "CREATE INDEX IF NOT EXISTS place ON __marmot_conflict(position,tbl,k)");
    long id = firstId;
    try (Query insert =
        new Query(
            connection,
            "INSERT INTO __marmot_conflict("
                + ConflictLog.HEAD
                + ",time,image) VALUES(?1,?2,?3,?4,?5,?6,?7,?8,?9)")) {
      for (ConflictRow row : rows) {
        ConflictHead head = row.head();
        insert.bind(1, id++).bind(2, head.position()).bind(3, head.key().table());
        insert.bind(4, head.key().canonical()).bind(5, head.reason()).bind(6, head.losingOrigin());
        insert
            .bind(7, head.winningOrigin())
            .bind(8, row.timeMillis())
            .bind(9, row.image())
            .update();
        StoredReferences.carry(connection, StoredReferences.in(row.image()));
      }
    }
    return id;
  }

  /** Gives this node the large values of the file that has an entry. */
  public void unload(long id, ValueFiles values) throws IOException, SQLException {
    for (Segment segment : segments()) {
      if (segment.firstId() <= id && id < segment.nextId()) {
        try (Connection connection = connect(segment.file())) {
          StoredReferences.unload(connection, values);
        }
      }
    }
  }

  /** The entries that no file has. */
  public List<ConflictHead> lacking(List<ConflictHead> heads) throws IOException, SQLException {
    List<ConflictHead> lacking = heads;
    for (Segment segment : segments()) {
      if (lacking.stream()
          .anyMatch(
              head ->
                  head.position() >= segment.lowest() && head.position() <= segment.highest())) {
        try (Connection connection = connect(segment.file())) {
          lacking = ConflictKeys.lacking(connection, lacking);
        }
      }
    }
    return lacking;
  }

  /**
   * Visits entries while the visitor returns true.
   *
   * @param newestFirst those with a smaller id; otherwise those with a larger one, oldest first
   */
  public void forEach(long id, boolean newestFirst, Predicate<LoggedConflict> visitor)
      throws IOException, SQLException {
    boolean[] more = {true};
    Predicate<LoggedConflict> noting =
        entry -> {
          more[0] = visitor.test(entry);
          return more[0];
        };
    List<Segment> segments = new ArrayList<>(segments());
    if (newestFirst) {
      Collections.reverse(segments);
    }
    for (Segment segment : segments) {
      boolean inRange = newestFirst ? segment.firstId() < id : segment.nextId() - 1 > id;
      if (more[0] && segment.entries() > 0 && inRange) {
        try (Connection connection = connect(segment.file())) {
          ConflictLog.forEach(connection, id, newestFirst, noting);
        }
      }
    }
  }
}
