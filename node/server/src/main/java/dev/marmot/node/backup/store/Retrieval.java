package dev.marmot.node.backup.store;

import dev.marmot.directory.BackupFile;
import dev.marmot.directory.BackupSequence;
import dev.marmot.directory.RestoreTarget;
import dev.marmot.proto.v1.FeedPiece;
import dev.marmot.raft.file.FileTrees;
import dev.marmot.sqlite.apply.backup.SnapshotFile;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.file.codec.CodecException;
import dev.marmot.sqlite.file.db.PrivateFiles;
import dev.marmot.sqlite.file.db.SqliteVersion;
import dev.marmot.sqlite.mirror.storage.Replay;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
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

  /** Longer than the silence of a running cluster with the default options. */
  private static final Duration SILENCE = Duration.ofMinutes(5);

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
  public record Restored(StoredFile snapshot, long position, Instant time, List<String> warnings) {}

  private interface PieceUse {
    void apply(FeedPiece piece) throws IOException;
  }

  private record Download(String name, long bytes) {}

  private interface FileUse {
    void use(int index, Path file) throws IOException;
  }

  /** Looks into the store; progress is told in words. */
  public Retrieval(Archive archive, Consumer<String> progress) throws IOException {
    this(archive, archive.holdingsListedTwice(), progress);
  }

  Retrieval(Archive archive, Holdings holdings, Consumer<String> progress) {
    this.archive = archive;
    this.holdings = holdings;
    this.progress = progress;
  }

  /**
   * The point in the one history that it can mean. Only {@link #restore} does this itself.
   *
   * @param beside a path on a volume where histories may be compared
   * @throws AmbiguousStoreException if the operator has to choose
   */
  public RestorePoint choose(RestorePoint point, Path beside) throws IOException {
    if (point.history().isPresent()) {
      return point;
    }
    Path folder =
        Stream.iterate(beside.toAbsolutePath().getParent(), Objects::nonNull, Path::getParent)
            .filter(Files::isWritable)
            .findFirst()
            .orElse(Path.of(System.getProperty("java.io.tmpdir")));
    List<String> histories = new Succession(archive, holdings, progress).candidates(point, folder);
    if (histories.size() > 1) {
      throw new AmbiguousStoreException(
          archive.store(), histories.stream().map(holdings::describe).toList());
    }
    return histories.stream().findFirst().map(point::in).orElse(point);
  }

  /** Whether the store holds a directory at that point, and not a database. */
  public boolean holdsDirectory(RestorePoint point) throws IOException {
    return archive.existingDescription(base(point), "restore from").directory();
  }

  /** The point in a history, if that has it and the point names no other. */
  public RestorePoint preferring(String history, RestorePoint point) {
    return point.history().isEmpty()
            && !point.equals(RestorePoint.NEWEST)
            && point.in(history).base(holdings).isPresent()
        ? point.in(history)
        : point;
  }

  /** Makes an ordinary database, or the backup file of a directory. */
  public Restored download(RestorePoint point, Path file) throws IOException {
    return holdsDirectory(point) ? downloadBackup(point, file) : restoreDatabase(point, file);
  }

  /** Makes an ordinary database where there is none, or fills an empty directory. */
  public Restored restore(RestorePoint wanted, Path target) throws IOException {
    RestorePoint point = choose(wanted, target);
    return holdsDirectory(point) ? restoreDirectory(point, target) : restoreDatabase(point, target);
  }

  private Restored restoreDirectory(RestorePoint point, Path target) throws IOException {
    try (RestoreTarget directory = new RestoreTarget(target)) {
      Restored done = downloadBackup(point, directory.scratchFile());
      progress.accept("writing the files");
      try (BackupFile backup = BackupFile.open(directory.scratchFile(), false)) {
        directory.fill(backup);
      }
      return done;
    }
  }

  private Restored downloadBackup(RestorePoint point, Path file) throws IOException {
    StoredFile snapshot = base(point);
    SqliteVersion.check(); // loads the library as the rest of Marmot does
    try {
      if (!assemble(snapshot, file).chunks().isEmpty()) {
        try (InputStream in = new BufferedInputStream(Files.newInputStream(file), BUFFER_BYTES)) {
          Files.delete(file);
          BackupSequence.read(in, PrivateFiles.create(file));
        }
      }
      try (BackupFile backup = BackupFile.open(file, true)) {
        replay(snapshot, backup::apply, point, file);
        backup.seal(time);
      }
    } catch (IOException e) {
      throw archive.failure("restore from", e);
    }
    return restored(snapshot, point);
  }

  private Restored restored(StoredFile snapshot, RestorePoint point) {
    Instant end = holdings.head(snapshot.history()).time();
    return new Restored(
        snapshot,
        position,
        time,
        point
            .time()
            .filter(end.plus(SILENCE)::isBefore)
            .map(
                at ->
                    "the store ends at %s, well before %s; it lacks whatever was written in between"
                        .formatted(
                            end.truncatedTo(ChronoUnit.SECONDS),
                            at.truncatedTo(ChronoUnit.SECONDS)))
            .stream()
            .toList());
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
              return restored(snapshot, point);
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

  /** The snapshot from which it reaches a point. */
  public StoredFile base(RestorePoint point) throws IOException {
    String why =
        holdings.snapshots().isEmpty()
            ? "it has no stored snapshot; check the URL"
            : "it has no stored snapshot at or before that point; see marmot snapshot list";
    return point
        .base(holdings)
        .orElseThrow(() -> archive.failure("restore from", new IOException(why)));
  }

  private StoredSnapshot assemble(StoredFile snapshot, Path file) throws IOException {
    StoredSnapshot known = archive.existingDescription(snapshot, "read");
    List<Download> parts =
        known.chunks().isEmpty()
            ? downloads(holdings.parts(snapshot))
            : known.chunks().stream()
                .map(it -> new Download(it.name(), holdings.chunks().getOrDefault(it, 0L)))
                .toList();
    CRC32C checksum = new CRC32C();
    try (OutputStream out =
        new BufferedOutputStream(
            new CheckedOutputStream(Files.newOutputStream(PrivateFiles.create(file)), checksum),
            BUFFER_BYTES)) {
      each(
          parts,
          file,
          (index, part) -> {
            progress.accept(
                "downloading part %d of %d of the stored snapshot"
                    .formatted(index + 1, parts.size()));
            try (InputStream in = archive.packing().unpack(part)) {
              in.transferTo(out);
            }
          });
    }
    if (Files.size(file) != known.bytes() || checksum.getValue() != known.checksum()) {
      throw new IOException(
          "parts of %s are missing or damaged; delete that file, and the stored snapshot before it is used"
              .formatted(snapshot.name()));
    }
    return known;
  }

  private List<Download> downloads(List<StoredFile> files) {
    return files.stream()
        .map(it -> new Download(it.name(), holdings.sizes().getOrDefault(it, 0L)))
        .toList();
  }

  private void replay(StoredFile snapshot, PieceUse replay, RestorePoint point, Path file)
      throws IOException {
    position = snapshot.position();
    time = snapshot.time();
    arrived = point.position().equals(Optional.of(position));

    List<StoredFile> chain = holdings.chain(snapshot);
    each(
        downloads(chain),
        file,
        (index, changes) -> {
          progress.accept("replaying the changes after position " + position);
          try (InputStream in =
              new BufferedInputStream(archive.packing().unpack(changes), BUFFER_BYTES)) {
            replay(in, point, replay);
          }
          if (!arrived && position != chain.get(index).number()) {
            throw new IOException("it is truncated");
          }
        });
    boolean more =
        holdings.end(snapshot.history()) > position
            || holdings
                .newest(
                    later ->
                        later.history().equals(snapshot.history()) && later.position() > position)
                .isPresent();
    boolean covered =
        point.time().filter(at -> !at.isAfter(holdings.reachTime(snapshot))).isPresent();
    if (!arrived && !covered && (more || point.position().isPresent())) {
      throw new IOException(
          "the changes right after position %d (%s) are not in it, or not in its listing; --at-position %d goes as far as it can"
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

  private void each(List<Download> files, Path beside, FileUse use) throws IOException {
    int next = 0;
    while (next < files.size() && !arrived) {
      List<String> group = new ArrayList<>();
      for (long bytes = 0;
          bytes < GROUP_BYTES
              && group.size() < GROUP_FILES
              && next + group.size() < files.size(); ) {
        Download file = files.get(next + group.size());
        bytes += file.bytes();
        group.add(file.name());
      }
      Path scratch =
          Files.createTempDirectory(beside.toAbsolutePath().resolveSibling(""), "marmot-restore-");
      try {
        Path root = archive.store().get(group, scratch);
        for (String name : group) {
          useUnlessArrived(next++, name, root, use);
        }
      } finally {
        FileTrees.delete(scratch);
      }
    }
  }

  private void useUnlessArrived(int index, String name, Path root, FileUse use) throws IOException {
    try {
      if (!arrived) {
        use.use(index, root.resolve(name));
      }
    } catch (IOException | CodecException e) {
      throw new IOException(
          "%s cannot be used: %s"
              .formatted(name, e instanceof NoSuchFileException ? "it is missing" : e.getMessage()),
          e);
    }
  }
}
