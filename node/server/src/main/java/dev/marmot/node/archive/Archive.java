package dev.marmot.node.archive;

import dev.marmot.directory.BackupFile;
import dev.marmot.node.archive.StoredFile.Sort;
import dev.marmot.node.units.Backoff;
import dev.marmot.proto.v1.FeedPiece;
import dev.marmot.sqlite.FileFaults;
import dev.marmot.sqlite.db.PrivateFiles;
import dev.marmot.sqlite.schema.TablePatterns;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A snapshot store (docs/operations/snapshot-store.md). Immutable; calls block. */
public record Archive(ObjectStore store, Packing packing) {
  private static final Logger log = LoggerFactory.getLogger(Archive.class);
  private static final int BUFFER_BYTES = 1 << 20;
  private static final int PART_BYTES = 64 * BUFFER_BYTES;

  /**
   * For so long a snapshot waits for a store that is away, and then goes on with the part that
   * failed.
   */
  private static final Duration PATIENCE = Duration.ofMinutes(30);

  /** What it has now. */
  public Holdings holdings() throws IOException {
    try {
      return Holdings.of(store.list());
    } catch (IOException e) {
      throw failure("look into", e);
    }
  }

  /** The same for an operator, who may have misspelt the store. */
  public Holdings existingHoldings() throws IOException {
    Holdings holdings = holdings();
    if (holdings.sizes().isEmpty()) {
      try {
        store.checkUnused();
      } catch (IOException e) {
        throw failure("look into", e);
      }
    }
    return holdings;
  }

  IOException failure(String what, IOException cause) {
    String why =
        cause instanceof FileSystemException ? FileFaults.advice(cause) : cause.getMessage();
    return new IOException(
        "cannot %s the snapshot store %s: %s".formatted(what, store, why), cause);
  }

  /**
   * Stores a snapshot, part by part.
   *
   * @param progress told before each attempt how many bytes are stored; what it throws ends the
   *     work
   */
  public StoredFile save(
      Path snapshot, long position, String history, TablePatterns excluded, LongConsumer progress)
      throws IOException, InterruptedException {
    Instant now = Instant.ofEpochMilli(System.currentTimeMillis());

    long size = Files.size(snapshot);
    Path packed = Path.of(snapshot + ".part");
    Files.deleteIfExists(packed); // of a process that was killed during its upload
    PrivateFiles.create(packed);
    try (InputStream in = Files.newInputStream(snapshot)) {
      CRC32C checksum = new CRC32C();
      byte[] buffer = new byte[BUFFER_BYTES];
      int parts = 0;
      for (long done = 0; done < size; done += PART_BYTES) {
        try (OutputStream out = packing.pack(packed)) {
          for (int i = 0; i < PART_BYTES / BUFFER_BYTES; i++) {
            int length = in.readNBytes(buffer, 0, buffer.length);
            checksum.update(buffer, 0, length);
            out.write(buffer, 0, length);
          }
        }
        put(
            new StoredFile(history, Sort.PARTS, position, ++parts, now, packing.suffix()),
            packed,
            done,
            progress);
      }
      Files.writeString(
          packed,
          new StoredSnapshot(size, checksum.getValue(), excluded, BackupFile.isBackup(snapshot))
              .json());
      StoredFile saved = new StoredFile(history, Sort.SNAPSHOTS, position, parts, now, ".json");
      put(saved, packed, size, progress);
      return saved;
    } catch (IOException e) {
      throw failure("write to", e);
    } finally {
      Files.deleteIfExists(packed);
    }
  }

  /** While nothing is stored there is nothing to resume, and the store may be misspelt. */
  private void put(StoredFile name, Path file, long done, LongConsumer progress)
      throws IOException, InterruptedException {
    long deadline = System.nanoTime() + PATIENCE.toNanos();
    Backoff backoff = new Backoff(Duration.ofSeconds(30));
    while (true) {
      progress.accept(done);
      try {
        store.put(name.name(), file);
        return;
      } catch (IOException e) {
        if (done == 0 || System.nanoTime() - deadline > 0) {
          throw e;
        }
        log.atWarn()
            .addKeyValue("file", name.name())
            .addKeyValue("reason", e.getMessage())
            .log("upload to the snapshot store failed, retrying");
        backoff.pause();
      }
    }
  }

  /**
   * Stores the next changes of a feed, up to the end of a position.
   *
   * @param after position up to which they are stored
   * @param feed gives the next pieces; none when there are no more
   * @param reached up to where the feed has been read, including positions without changes
   * @param scratch a file that may be overwritten
   * @return up to where they are stored now
   */
  public long ship(
      String history,
      long after,
      Supplier<List<FeedPiece>> feed,
      LongSupplier reached,
      Path scratch)
      throws IOException {
    Instant began = Instant.now();
    List<FeedPiece> pieces = next(feed, reached, after);
    if (pieces.isEmpty()) {
      return after;
    }
    Files.deleteIfExists(scratch);
    try {
      FeedPiece last = pieces.get(0);
      try (OutputStream out = packing.pack(PrivateFiles.create(scratch))) {
        while (!pieces.isEmpty()) {
          for (FeedPiece piece : pieces) {
            piece.writeDelimitedTo(out);
            last = piece;
          }
          pieces =
              last.getLast() && Files.size(scratch) >= PART_BYTES
                  ? List.of()
                  : next(feed, reached, last.getPosition());
        }
      }
      // The time up to which the store is complete; a full part leaves a backlog behind.
      Instant newest = Instant.ofEpochMilli(last.getMillis());
      boolean full = Files.size(scratch) >= PART_BYTES && last.getMillis() > 0;
      Instant upTo = full || newest.isAfter(began) ? newest : began;
      store.put(
          new StoredFile(history, Sort.CHANGES, after, last.getPosition(), upTo, packing.suffix())
              .name(),
          scratch);
      return last.getPosition();
    } catch (IOException e) {
      throw failure("write to", e);
    } finally {
      Files.deleteIfExists(scratch);
    }
  }

  /**
   * Positions without changes at the end of the feed become one empty piece: without it a restore
   * could not tell them from changes that were not shipped. It has no time, so it never ends a
   * restore to a point in time.
   */
  private static List<FeedPiece> next(
      Supplier<List<FeedPiece>> feed, LongSupplier reached, long stored) {
    List<FeedPiece> pieces = feed.get();
    return pieces.isEmpty() && reached.getAsLong() > stored
        ? List.of(FeedPiece.newBuilder().setPosition(reached.getAsLong()).setLast(true).build())
        : pieces;
  }

  /** Deletes files. A snapshot is gone before its parts are. */
  public void delete(List<StoredFile> files) throws IOException {
    try {
      store.delete(
          files.stream().filter(file -> file.is(Sort.SNAPSHOTS)).map(StoredFile::name).toList());
      store.delete(
          files.stream().filter(file -> !file.is(Sort.SNAPSHOTS)).map(StoredFile::name).toList());
    } catch (IOException e) {
      throw failure("delete from", e);
    }
  }
}
