package dev.marmot.node.backup.store;

import dev.marmot.node.backup.store.StoredFile.Sort;
import dev.marmot.proto.v1.FeedPiece;
import dev.marmot.raft.file.FileTrees;
import dev.marmot.sqlite.FileFaults;
import dev.marmot.sqlite.file.db.PrivateFiles;
import dev.marmot.sqlite.schema.TablePatterns;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;

/** A snapshot store (docs/operations/backups.md#continuous-backup). Immutable; calls block. */
public record Archive(ObjectStore store, Packing packing) {
  static final int PART_BYTES = 64 << 20;

  interface FileReader<T> {
    T read(Path file) throws IOException;
  }

  /** What it has now. */
  public Holdings holdings() throws IOException {
    return holdings(1);
  }

  /** The same for a restore, which would take an older history if a listing lacked the newer. */
  Holdings holdingsListedTwice() throws IOException {
    return holdings(2);
  }

  private Holdings holdings(int listings) throws IOException {
    try {
      Map<String, Long> names = new HashMap<>();
      for (int i = 0; i < listings; i++) {
        names.putAll(store.list());
      }
      Holdings listed = Holdings.of(names);
      Map<String, StoreHead> heads = new HashMap<>();
      for (String history : listed.histories()) {
        readHead(history).ifPresent(head -> heads.put(history, head));
        if (!heads.containsKey(history) && names.containsKey(StoreHead.name(history))) {
          throw new IOException(StoreHead.name(history) + " is listed, but not found; try again");
        }
      }
      // A cluster may have shipped between the listing and its head.
      return (listed.with(heads).incomplete().findAny().isEmpty()
              ? listed
              : Holdings.of(store.list()))
          .with(heads);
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

  /** Empty if that history has none, or no name yet. */
  public Optional<StoreHead> head(String history) throws IOException {
    try {
      return history.isEmpty() ? Optional.empty() : readHead(history);
    } catch (IOException e) {
      throw failure("look into", e);
    }
  }

  /** One bad reply must not pass for a missing or damaged head, which would be replaced. */
  private Optional<StoreHead> readHead(String history) throws IOException {
    String name = StoreHead.name(history);
    FileReader<String> text = file -> Files.readString(file, StandardCharsets.ISO_8859_1);
    Optional<StoreHead> head = read(name, text).flatMap(StoreHead::parse);
    return head.isPresent()
        ? head
        : read(name, text)
            .map(again -> StoreHead.parse(again).orElseGet(() -> StoreHead.damaged(history)));
  }

  /**
   * Returns the head of a history, and writes one first if need be. Call before any other write.
   */
  public StoreHead claim(String history, String continues) throws IOException {
    Optional<StoreHead> found = head(history);
    if (found.isPresent()) {
      return found.get();
    }
    Holdings holdings = holdings();
    return putHead(
        history,
        holdings.histories().contains(history)
            ? holdings.head(history)
            : new StoreHead(Instant.now(), Instant.now(), -1, continues));
  }

  /** Returns it, once it is stored. */
  public StoreHead putHead(String history, StoreHead head) throws IOException {
    Path file = Files.createTempFile("marmot-head-", "");
    try {
      store.put(StoreHead.name(history), Files.writeString(file, head.json()));
      return head;
    } catch (IOException e) {
      throw failure("write to", e);
    } finally {
      Files.delete(file);
    }
  }

  Optional<StoredSnapshot> description(StoredFile snapshot) throws IOException {
    return read(snapshot.name(), file -> StoredSnapshot.read(snapshot.history(), file));
  }

  /**
   * @param what cannot be done without it
   */
  StoredSnapshot existingDescription(StoredFile snapshot, String what) throws IOException {
    try {
      return description(snapshot)
          .orElseThrow(() -> new IOException("it has just been deleted; try again"));
    } catch (IOException e) {
      throw failure(
          what,
          new IOException("%s cannot be used: %s".formatted(snapshot.name(), e.getMessage()), e));
    }
  }

  /** Whether an earlier release would restore this snapshot, and miss changes in dated folders. */
  public boolean hasFormerLayout(StoredFile snapshot) throws IOException {
    return read(snapshot.name(), StoredSnapshot::hasFormerLayout).orElse(true);
  }

  <T> Optional<T> read(String name, FileReader<T> reader) throws IOException {
    Path scratch = Files.createTempDirectory("marmot-store-");
    try {
      Path file = store.get(List.of(name), scratch).resolve(name);
      return Files.notExists(file) ? Optional.empty() : Optional.of(reader.read(file));
    } finally {
      FileTrees.delete(scratch);
    }
  }

  /** Fetches files at once, and tells where each is or would be. */
  void readEach(List<StoredFile> files, BiConsumer<StoredFile, Path> reader) throws IOException {
    if (files.isEmpty()) {
      return;
    }
    Path scratch = Files.createTempDirectory("marmot-store-");
    try {
      Path root = store.get(files.stream().map(StoredFile::name).toList(), scratch);
      files.forEach(file -> reader.accept(file, root.resolve(file.name())));
    } finally {
      FileTrees.delete(scratch);
    }
  }

  /** Those of some small files that it has, asked for by name. */
  List<StoredFile> present(List<StoredFile> files) throws IOException {
    List<StoredFile> present = new ArrayList<>();
    readEach(
        files,
        (file, copy) -> {
          if (!Files.notExists(copy)) {
            present.add(file);
          }
        });
    return present;
  }

  /**
   * Stores a snapshot.
   *
   * @param progress told how many bytes are stored; what it throws ends the work
   */
  public StoredFile save(
      Path snapshot, long position, String history, TablePatterns excluded, LongConsumer progress)
      throws IOException {
    return save(snapshot, position, history, excluded, progress, true);
  }

  /** The same, with a choice whether it shares content with the last one. */
  public StoredFile save(
      Path snapshot,
      long position,
      String history,
      TablePatterns excluded,
      LongConsumer progress,
      boolean shares)
      throws IOException {
    try {
      return new SnapshotUpload(this, snapshot, position, history, progress).run(excluded, shares);
    } catch (IOException e) {
      throw failure("write to", e);
    }
  }

  /**
   * Stores the next changes of a feed, up to the end of a position.
   *
   * @param after position up to which they are stored
   * @param feed gives the pieces that follow a stored position; none when there are no more
   * @param scratch a file that may be overwritten
   * @param dated whether the newest snapshot keeps releases without dated folders from restoring
   * @return up to where they are stored now
   */
  public long ship(
      String history, long after, LongFunction<List<FeedPiece>> feed, Path scratch, boolean dated)
      throws IOException {
    Instant began = Instant.now();
    List<FeedPiece> pieces = feed.apply(after);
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
                  : feed.apply(last.getPosition());
        }
      }
      // The time up to which the store is complete; a full part leaves a backlog behind.
      Instant newest = Instant.ofEpochMilli(last.getMillis());
      boolean full = Files.size(scratch) >= PART_BYTES && last.getMillis() > 0;
      Instant upTo = full || newest.isAfter(began) ? newest : began;
      store.put(
          new StoredFile(
                  history, Sort.CHANGES, after, last.getPosition(), upTo, packing.suffix(), dated)
              .name(),
          scratch);
      return last.getPosition();
    } catch (IOException e) {
      throw failure("write to", e);
    } finally {
      Files.deleteIfExists(scratch);
    }
  }
}
