package dev.marmot.node.archive;

import dev.marmot.directory.BackupFile;
import dev.marmot.directory.RestoreTarget;
import dev.marmot.proto.v1.FeedPiece;
import dev.marmot.raft.file.FileTrees;
import dev.marmot.sqlite.backup.SnapshotFile;
import dev.marmot.sqlite.codec.CodecException;
import dev.marmot.sqlite.db.PrivateFiles;
import dev.marmot.sqlite.db.SqliteVersion;
import dev.marmot.sqlite.feed.Replay;
import dev.marmot.sqlite.snapshot.SqliteSnapshot;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import java.util.zip.CheckedOutputStream;

/** Makes a database, or a directory, of what a store has. Confined to one thread; used once. */
public final class Retrieval {
  private static final int BUFFER_BYTES = 1 << 20;

  /** So much is fetched at once, and lies beside the database meanwhile. */
  private static final long GROUP_BYTES = 256 << 20;

  private static final int GROUP_FILES = 500;

  private final Archive archive;
  private final Holdings holdings;
  private final Consumer<String> progress;
  private long position;
  private Instant time = Instant.EPOCH;
  private boolean arrived;

  /**
   * What was restored. Immutable.
   *
   * @param position at which it stands
   * @param time of the last transaction in it, or of the snapshot if none followed
   */
  public record Restored(StoredFile snapshot, long position, Instant time) {}

  private interface PieceUse {
    void apply(FeedPiece piece) throws IOException;
  }

  private interface FileUse {
    void use(StoredFile name, Path file) throws IOException;
  }

  /** Looks into the store; progress is told in words. */
  public Retrieval(Archive archive, Consumer<String> progress) throws IOException {
    this.archive = archive;
    this.holdings = archive.holdings();
    this.progress = progress;
  }

  /** Whether the store holds a directory at that point, and not a database. */
  public boolean holdsDirectory(RestorePoint point) throws IOException {
    StoredFile snapshot = base(point);
    List<StoredSnapshot> known = new ArrayList<>();
    try {
      each(
          List.of(snapshot),
          Path.of(System.getProperty("java.io.tmpdir"), "snapshot"),
          (name, file) -> known.add(StoredSnapshot.read(file)));
    } catch (IOException e) {
      throw archive.failure("restore from", e);
    }
    return known.get(0).directory();
  }

  /** Makes an ordinary database where there is none, or fills an empty directory. */
  public Restored restore(RestorePoint point, Path target) throws IOException {
    return holdsDirectory(point) ? restoreDirectory(point, target) : restoreDatabase(point, target);
  }

  private Restored restoreDirectory(RestorePoint point, Path target) throws IOException {
    StoredFile snapshot = base(point);
    SqliteVersion.check(); // loads the library as the rest of Marmot does
    try (RestoreTarget directory = new RestoreTarget(target)) {
      Path file = directory.scratchFile();
      try {
        var unused = assemble(snapshot, file);
        try (BackupFile backup = BackupFile.open(file, true)) {
          replay(snapshot, backup::apply, point, file);
          backup.seal(time);
        }
      } catch (IOException e) {
        throw archive.failure("restore from", e);
      }
      progress.accept("writing the files");
      try (BackupFile backup = BackupFile.open(file, false)) {
        directory.fill(backup);
      }
    }
    return new Restored(snapshot, position, time);
  }

  private Restored restoreDatabase(RestorePoint point, Path target) throws IOException {
    StoredFile snapshot = base(point);
    try {
      return SnapshotFile.restore(
          "from " + archive.store(),
          target,
          file -> {
            try (Replay replay = new Replay(file, assemble(snapshot, file).excluded())) {
              replay(snapshot, replay::apply, point, file);
              return new Restored(snapshot, position, time);
            } catch (IOException e) {
              throw new UncheckedIOException(e); // the store's fault, not the target's
            }
          });
    } catch (UncheckedIOException e) {
      throw archive.failure("restore from", Objects.requireNonNull(e.getCause()));
    }
  }

  /** Brings the newest snapshot of a life of the cluster, as a node would give it. */
  public SqliteSnapshot fetch(String history, Path file) throws IOException {
    var unused =
        assemble(
            base(new RestorePoint(Optional.of(history), Optional.empty(), Optional.empty())), file);
    return SqliteSnapshot.openUnchanged(file);
  }

  private StoredFile base(RestorePoint point) throws IOException {
    String why =
        holdings.snapshots().isEmpty()
            ? "it has no snapshot; check the URL"
            : "it has no snapshot at or before that point; see marmot snapshot list";
    return point
        .base(holdings)
        .orElseThrow(() -> archive.failure("restore from", new IOException(why)));
  }

  private StoredSnapshot assemble(StoredFile snapshot, Path file) throws IOException {
    List<StoredSnapshot> known = new ArrayList<>();
    CRC32C checksum = new CRC32C();
    try (OutputStream out =
        new BufferedOutputStream(
            new CheckedOutputStream(Files.newOutputStream(PrivateFiles.create(file)), checksum),
            BUFFER_BYTES)) {
      each(
          Stream.concat(Stream.of(snapshot), holdings.parts(snapshot).stream()).toList(),
          file,
          (name, part) -> {
            if (name.equals(snapshot)) {
              known.add(StoredSnapshot.read(part));
              return;
            }
            progress.accept(
                "downloading part %d of %d of the snapshot"
                    .formatted(name.number(), snapshot.number()));
            try (InputStream in = archive.packing().unpack(part)) {
              in.transferTo(out);
            }
          });
    }
    if (Files.size(file) != known.get(0).bytes()
        || checksum.getValue() != known.get(0).checksum()) {
      throw new IOException(
          "parts of %s are missing or damaged; delete that file, and the snapshot before it is used"
              .formatted(snapshot.name()));
    }
    return known.get(0);
  }

  private void replay(StoredFile snapshot, PieceUse replay, RestorePoint point, Path file)
      throws IOException {
    position = snapshot.position();
    time = snapshot.time();
    arrived = point.position().equals(Optional.of(position));

    each(
        holdings.chain(snapshot),
        file,
        (name, changes) -> {
          progress.accept("replaying the changes after position " + position);
          try (InputStream in =
              new BufferedInputStream(archive.packing().unpack(changes), BUFFER_BYTES)) {
            replay(in, point, replay);
          }
          if (!arrived && position != name.number()) {
            throw new IOException("it is truncated");
          }
        });
    boolean more =
        holdings.shipped(snapshot.history()) > position
            || holdings
                .newest(
                    later ->
                        later.history().equals(snapshot.history()) && later.position() > position)
                .isPresent();
    boolean covered =
        point.time().filter(at -> !at.isAfter(holdings.reachTime(snapshot))).isPresent();
    if (!arrived && !covered && (more || point.position().isPresent())) {
      throw new IOException(
          "the changes right after position %d (%s) are not in it; --at-position %d goes as far as it can"
              .formatted(position, time, position));
    }
  }

  /** Reads to the end in any case, where the checksum is. */
  private void replay(InputStream in, RestorePoint point, PieceUse replay) throws IOException {
    for (FeedPiece piece = FeedPiece.parseDelimitedFrom(in);
        piece != null;
        piece = FeedPiece.parseDelimitedFrom(in)) {
      if (arrived || piece.getPosition() <= position) {
        continue;
      }
      boolean joined = piece.getEndPosition() != 0;
      Instant when = Instant.ofEpochMilli(joined ? piece.getEndMillis() : piece.getMillis());
      if (!point.includes(joined ? piece.getEndPosition() : piece.getPosition(), when)) {
        arrived = true;
        long next = piece.getPosition(); // no position before this one has further changes
        position = point.position().filter(at -> at < next).orElse(position);
        continue;
      }
      replay.apply(piece);
      if (piece.getLast()) {
        position = piece.getPosition();
        time = piece.getMillis() == 0 ? time : when; // an empty piece has no time
        arrived = point.position().equals(Optional.of(position));
      }
    }
  }

  private void each(List<StoredFile> files, Path beside, FileUse use) throws IOException {
    Deque<StoredFile> left = new ArrayDeque<>(files);
    while (!left.isEmpty() && !arrived) {
      List<StoredFile> group = new ArrayList<>();
      for (long bytes = 0;
          bytes < GROUP_BYTES && group.size() < GROUP_FILES && !left.isEmpty();
          group.add(left.remove())) {
        bytes += holdings.sizes().getOrDefault(left.element(), 0L);
      }
      Path scratch =
          Files.createTempDirectory(beside.toAbsolutePath().resolveSibling(""), "marmot-restore-");
      try {
        Path root = archive.store().get(group.stream().map(StoredFile::name).toList(), scratch);
        for (StoredFile name : group) {
          useUnlessArrived(name, root, use);
        }
      } finally {
        FileTrees.delete(scratch);
      }
    }
  }

  private void useUnlessArrived(StoredFile name, Path root, FileUse use) throws IOException {
    try {
      if (!arrived) {
        use.use(name, root.resolve(name.name()));
      }
    } catch (IOException | CodecException e) {
      throw new IOException("%s cannot be used: %s".formatted(name.name(), e.getMessage()), e);
    }
  }
}
