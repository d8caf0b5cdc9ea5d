package dev.marmot.sqlite.file.scratch;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.file.codec.Slicer;
import dev.marmot.sqlite.file.db.SqliteReplicationException;
import dev.marmot.sqlite.file.db.Statements;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Makes collections that share a limit of heap. Beyond it, each moves to a temporary file beside
 * the database when it next grows. All of them keep the order of insertion. Confined to one thread.
 *
 * <p>Elements are immutable, and are compared by value. They consist of records, lists, optionals,
 * enums, numbers, byte arrays, names and {@link Shared} objects.
 */
public final class Scratch implements AutoCloseable {
  /** About what an element takes on the heap, and what a row takes beside its values. */
  static final int ELEMENT_BYTES = 64;

  private static final int ROW_BYTES = 200;

  private final Connection database;
  private final long heapBytes;
  private long held;
  private @Nullable ScratchValues disk;

  /** One of few objects that stay on the heap while elements on disk refer to them. */
  public interface Shared {}

  public Scratch(Connection database, long heapBytes) {
    this.database = database;
    this.heapBytes = heapBytes;
  }

  /** It can only grow at its end. An iteration also visits what is added meanwhile. */
  public <V> List<V> list() {
    return new ScratchList<>(this, _ -> ELEMENT_BYTES);
  }

  /** The same for rows that are on the heap only because it holds them. */
  public List<RowImage> rows() {
    return new ScratchList<>(this, row -> ROW_BYTES + Slicer.rawBytes(row));
  }

  /** The same with these elements. */
  public <V> List<V> list(Stream<V> elements) {
    List<V> list = list();
    elements.forEachOrdered(list::add);
    return list;
  }

  public <K, V> Map<K, V> map() {
    return new ScratchMap<>(this);
  }

  public <V> Set<V> set() {
    return Collections.newSetFromMap(map());
  }

  /** The same with these elements. */
  public <V> Set<V> set(Stream<V> elements) {
    Set<V> set = set();
    elements.forEachOrdered(set::add);
    return set;
  }

  /** Rows by the hashes of their keys; of two with one key, the later one. */
  public Map<Long, RowImage> byKey(Iterable<RowImage> rows) {
    Map<Long, RowImage> found = map();
    rows.forEach(row -> found.put(row.keyHash(), row));
    return found;
  }

  /** Cuts rows into lists that fit the heap; one list while nothing has left it. */
  public List<List<RowImage>> pages(List<RowImage> rows) {
    return disk == null ? List.of(rows) : Slicer.slice(rows);
  }

  /** Counts a new element. Null while there is room for it on the heap. */
  @Nullable ScratchValues admit(long bytes) {
    held += bytes;
    if (held > heapBytes && disk == null) {
      disk = new ScratchValues(new ScratchFile(directory()));
    }
    return disk;
  }

  private Path directory() {
    try {
      String query = "SELECT file FROM pragma_database_list WHERE name='main'";
      return Path.of(Statements.text(database, query).orElseThrow()).resolveSibling("");
    } catch (SQLException e) {
      throw SqliteReplicationException.cannot("find the database's directory", e);
    }
  }

  /** Frees the file, and with it the collections so far. New ones can be made afterwards. */
  @Override
  public void close() {
    ScratchValues open = disk;
    disk = null;
    held = 0;
    if (open != null) {
      open.file().close();
    }
  }
}
