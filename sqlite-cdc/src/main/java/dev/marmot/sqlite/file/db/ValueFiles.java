package dev.marmot.sqlite.file.db;

import com.google.common.collect.MapMaker;
import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.proto.v1.ValuePiece;
import dev.marmot.sqlite.FileFaults;
import dev.marmot.sqlite.LargeValue;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A directory with the bytes of large values, each in a file that is named after its digest
 * (docs/internals/sqlite.md#large-values). A file is whole and durable once it has that name.
 * Thread-safe.
 */
public final class ValueFiles implements LargeValues {

  /** A reference does not say where its bytes are, so {@link #find} asks all directories. */
  private static final Map<Path, ValueFiles> OPEN = new MapMaker().weakValues().makeMap();

  private static final ThreadLocal<@Nullable ValueFiles> ONLY = new ThreadLocal<>();

  private final Path directory;
  private final KnownValues known = new KnownValues();

  /** The names that were needed since the last {@link #nextRound}. */
  private final Set<String> used = ConcurrentHashMap.newKeySet();

  private ValueFiles(Path directory) {
    this.directory = directory;
  }

  /** The directory is created with its first value. */
  public static ValueFiles in(Path directory) {
    return OPEN.computeIfAbsent(directory.toAbsolutePath(), ValueFiles::new);
  }

  /** For the simulation, whose nodes share a thread: that finds only these values from now on. */
  public static void confineTo(@Nullable ValueFiles files) {
    ONLY.set(files);
  }

  /** The file with the bytes of a value. */
  public static Optional<Path> find(String digest) {
    ValueFiles only = ONLY.get();
    return (only == null ? OPEN.values().stream() : Stream.of(only))
        .filter(it -> it.has(digest))
        .map(it -> it.directory.resolve(digest))
        .findFirst();
  }

  /** Whether it has the value, which then stays for another round. */
  public synchronized boolean has(String digest) {
    boolean found = Files.exists(directory.resolve(digest));
    if (found) {
      used.add(digest);
    }
    return found;
  }

  /** Writes nothing if it knows the value already. */
  @Override
  public LargeValue read(Slices value) throws SQLException {
    Intake intake = new Intake(value, true);
    value.source().forEach(intake::add);
    if (intake.differs) {
      intake = new Intake(value, false);
      value.source().forEach(intake::add);
    }
    return intake.end();
  }

  /** Compares a value with a file that begins alike, or else writes a new one. */
  private final class Intake {
    private final Slices value;
    private final boolean compares;
    private final Hasher hash = Hashing.sha256().newHasher();
    private Optional<LargeValue> like = Optional.empty();
    private long offset;
    private boolean differs;

    Intake(Slices value, boolean compares) {
      this.value = value;
      this.compares = compares;
    }

    void add(byte[] slice) {
      if (offset == 0 && compares) {
        like = known.like(value, slice).filter(it -> has(it.digest()));
      }
      if (like.isPresent()) {
        differs = differs || !ValueBytes.has(like.get(), offset, slice);
      } else {
        hash.putBytes(slice);
        append(offset, slice);
      }
      offset += slice.length;
    }

    LargeValue end() {
      return like.orElseGet(
          () -> finish(new LargeValue(value.text(), value.length(), hash.hash().toString())));
    }
  }

  /** Keeps the bytes that one row has with it, as far as another one names them. */
  public void addFrom(RowImage source, RowImage naming) {
    for (LargeValue value : LargeValue.among(naming.values())) {
      for (SqliteValue same : source.values()) {
        if (!(same instanceof LargeValue) && value.equals(same)) {
          append(
              0,
              same instanceof SqliteValue.Text(byte[] text)
                  ? text
                  : ((SqliteValue.Blob) same).bytes());
          var unused = finish(value);
        }
      }
    }
  }

  /**
   * Takes the pieces of a value, which one thread brings in their order.
   *
   * @return whether it has the whole value now
   */
  @CanIgnoreReturnValue
  public boolean add(ValuePiece piece) {
    LargeValue value = ValueBytes.of(piece);
    if (has(value.digest())) {
      return true;
    }
    append(piece.getOffset(), ValueBytes.bytes(piece));
    if (piece.getFollowing() == 0) {
      var unused = finish(value);
    }
    return piece.getFollowing() == 0;
  }

  /** Each thread writes one value at a time. */
  private Path partial() {
    String name = Thread.currentThread().threadId() + ".partial";
    used.add(name);
    return directory.resolve(name);
  }

  private void append(long offset, byte[] bytes) {
    Path partial = partial();
    try {
      if (offset == 0) {
        if (!Files.isDirectory(directory)) {
          WalSync.force(Files.createDirectories(directory).resolveSibling(""));
        }
        Files.deleteIfExists(partial);
        var unused = PrivateFiles.create(partial);
      }
      checkSize(partial, offset);
      Files.write(partial, bytes, StandardOpenOption.APPEND);
    } catch (IOException e) {
      var unused = partial.toFile().delete(); // the disk may be full; otherwise a round deletes it

      throw failed(e);
    }
  }

  private static void checkSize(Path partial, long size) throws IOException {
    if (Files.size(partial) != size) {
      throw new IOException("a piece of it is missing");
    }
  }

  private LargeValue finish(LargeValue value) {
    Path partial = partial();
    try {
      checkSize(partial, value.length());
      WalSync.force(partial);
      synchronized (this) {
        used.add(value.digest());
        Files.move(partial, directory.resolve(value.digest()), StandardCopyOption.ATOMIC_MOVE);
      }
      WalSync.force(directory);
    } catch (IOException e) {
      throw failed(e);
    }
    known.add(value);
    return value;
  }

  private SqliteReplicationException failed(IOException e) {
    return new SqliteReplicationException(
        "cannot keep a large value in %s: %s".formatted(directory, FileFaults.advice(e)), e);
  }

  /** The names of the files that nobody has needed since the last call. */
  public synchronized Set<String> nextRound() {
    String[] all = directory.toFile().list();
    Set<String> idle = new HashSet<>(all == null ? List.of() : List.of(all));
    idle.removeAll(used);
    used.clear();
    return idle;
  }

  /** Deletes the directory. */
  public void clear() {
    try {
      if (Files.exists(directory)) {
        MoreFiles.deleteRecursively(directory, RecursiveDeleteOption.ALLOW_INSECURE);
      }
    } catch (IOException e) {
      throw failed(e);
    }
    used.clear();
  }

  /** Deletes those of such files that nobody has needed meanwhile. */
  public void delete(Set<String> idle) {
    idle.forEach(this::delete);
  }

  private synchronized void delete(String name) {
    try {
      if (!used.contains(name)) {
        Files.deleteIfExists(directory.resolve(name));
      }
    } catch (IOException e) {
      throw failed(e);
    }
  }
}
