package dev.marmot.node.backup.store;

import com.google.common.hash.HashFunction;
import dev.marmot.directory.BackupFile;
import dev.marmot.directory.BackupSequence;
import dev.marmot.node.backup.store.StoredFile.Sort;
import dev.marmot.node.common.units.Backoff;
import dev.marmot.raft.file.FileTrees;
import dev.marmot.sqlite.file.db.PrivateFiles;
import dev.marmot.sqlite.schema.TablePatterns;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores one snapshot. Its description comes last: with that it exists. It shares chunks only with
 * the snapshot that is the newest at that moment, on which pruning relies. Confined to one thread;
 * used once.
 */
final class SnapshotUpload {
  private static final Logger log = LoggerFactory.getLogger(SnapshotUpload.class);
  private static final int BUFFER_BYTES = 1 << 20;

  /** For so long it waits for a store that is away, and then goes on with what has failed. */
  private static final Duration PATIENCE = Duration.ofMinutes(30);

  private final Archive archive;
  private final Path snapshot;
  private final Path scratch;
  private final long position;
  private final String history;
  private final LongConsumer progress;
  private final Instant now = Instant.ofEpochMilli(System.currentTimeMillis());
  private final CRC32C checksum = new CRC32C();
  private final List<StoredChunk> chunks = new ArrayList<>();
  private final Map<String, StoredChunk> byContent = new HashMap<>();
  private final Map<String, Packed> stored = new TreeMap<>();
  private final List<String> batch = new ArrayList<>();
  private long batchBytes;
  private long bytes;
  private boolean begun;

  /** Whether a pruning may delete shared chunks although the description is written. */
  private boolean orphaned;

  private interface Transfer {
    void run() throws IOException;
  }

  SnapshotUpload(
      Archive archive, Path snapshot, long position, String history, LongConsumer progress) {
    this.archive = archive;
    this.snapshot = snapshot;
    this.scratch = Path.of(snapshot + ".part");
    this.position = position;
    this.history = history;
    this.progress = progress;
  }

  /**
   * A small database stays one file, which needs no tool but zstd.
   *
   * @param shares whether it may use the chunks of the last snapshot
   */
  StoredFile run(TablePatterns excluded, boolean shares) throws IOException {
    Optional<StoredFile> saved;
    emptyScratch(); // a process may have been killed during its upload
    try {
      saved = store(excluded, shares);
    } finally {
      FileTrees.delete(scratch);
    }
    if (saved.isPresent() && !orphaned) {
      return saved.get();
    }
    log.atInfo().log("uploading all content: the snapshot that shared it is no longer the newest");
    StoredFile again =
        new SnapshotUpload(archive, snapshot, position, history, progress).run(excluded, false);
    if (saved.isPresent()) {
      // Not earlier: a pruning may have deleted all other snapshots in favour of this one.
      archive.store().delete(List.of(saved.get().name()));
    }
    return again;
  }

  /** Returns the description, unless it has given up before writing it. */
  private Optional<StoredFile> store(TablePatterns excluded, boolean shares) throws IOException {
    boolean directory = BackupFile.isBackup(snapshot);
    boolean chunked = directory || Files.size(snapshot) > Archive.PART_BYTES;
    Optional<StoredFile> parent = chunked && shares ? findParent() : Optional.empty();
    if (chunked) {
      putChunks(directory);
    } else {
      putWhole();
    }
    StoredFile saved =
        new StoredFile(history, Sort.SNAPSHOTS, position, chunked ? 0 : 1, now, ".json");
    Map<String, Long> names = new HashMap<>();
    patiently(() -> names.putAll(archive.store().list()));
    Holdings listed = Holdings.of(names).only(history);
    if (parent.isPresent() && !parent.equals(listed.newest(it -> true))) {
      return Optional.empty();
    }
    StoredSnapshot description =
        new StoredSnapshot(
            bytes,
            checksum.getValue(),
            excluded,
            directory,
            true,
            chunks,
            stored,
            Optional.of(earlier(listed)));
    checkStored(description, names);
    Path json = Files.writeString(PrivateFiles.create(scratch.resolve("json")), description.json());
    patiently(
        () -> {
          archive.store().put(saved.name(), json);
          if (archive.description(saved).isEmpty()) {
            throw new IOException(saved.name() + " is not found after its upload");
          }
        });
    if (parent.isPresent()) {
      // A pruning deletes descriptions before it lists the store again, so one sees the other.
      patiently(() -> orphaned = !isNewestBeside(parent.get(), saved));
    }
    return Optional.of(saved);
  }

  private boolean isNewestBeside(StoredFile parent, StoredFile saved) throws IOException {
    return Holdings.of(archive.store().list())
            .newest(it -> it.history().equals(history) && !it.equals(saved))
            .equals(Optional.of(parent))
        && !archive.present(List.of(parent)).isEmpty();
  }

  /** The chunked snapshots of the history, with those that only the newest description knows. */
  private List<String> earlier(Holdings listed) throws IOException {
    List<StoredFile> known = new ArrayList<>(listed.snapshots());
    List<StoredFile> unlisted = new ArrayList<>();
    if (!known.isEmpty() && !listed.chunks().isEmpty()) {
      try {
        archive
            .existingDescription(known.get(known.size() - 1), "read")
            .earlier(history)
            .ifPresent(unlisted::addAll);
      } catch (IOException e) {
        log.atWarn()
            .addKeyValue("reason", e.getMessage())
            .log("taking the earlier snapshots from the listing: the last one cannot be read");
      }
    }
    unlisted.removeAll(known);
    patiently(() -> known.addAll(archive.present(unlisted)));
    return known.stream()
        .filter(StoredFile::isChunked)
        .map(it -> StoredSnapshot.belowHistory(it.name()))
        .toList();
  }

  /** A store can acknowledge a file and lose it. What the listing does not confirm is read back. */
  private void checkStored(StoredSnapshot description, Map<String, Long> names) throws IOException {
    Map<String, Long> doubtful = new HashMap<>();
    stored.forEach((name, packed) -> doubtful.put(history + "/" + name, packed.bytes()));
    doubtful.entrySet().removeIf(it -> it.getValue().equals(names.get(it.getKey())));
    Optional<String> lost =
        new StoreCheck(archive, scratch)
            .faults(doubtful, description).keySet().stream().findFirst();
    if (lost.isPresent()) {
      throw new IOException(
          "%s is missing or damaged after its upload; check the store's disk and its expiry rules"
              .formatted(lost.get()));
    }
  }

  private void putWhole() throws IOException {
    Path packed = PrivateFiles.create(scratch.resolve("part"));
    byte[] buffer = new byte[BUFFER_BYTES];
    try (InputStream in = Files.newInputStream(snapshot);
        OutputStream out = archive.packing().pack(packed)) {
      for (int length = in.read(buffer); length >= 0; length = in.read(buffer)) {
        count(buffer, length);
        out.write(buffer, 0, length);
      }
    }
    StoredFile part =
        new StoredFile(history, Sort.PARTS, position, 1, now, archive.packing().suffix());
    stored.put(StoredSnapshot.belowHistory(part.name()), Packed.of(packed));
    patiently(() -> archive.store().put(part.name(), packed));
  }

  private void putChunks(boolean directory) throws IOException {
    HashFunction namer = archive.packing().namer(history);
    Chunker chunker =
        new Chunker(
            ByteBuffer.wrap(namer.newHasher().hash().asBytes()).getLong(),
            Files.size(snapshot),
            (chunk, length) ->
                add(
                    StoredChunk.content(namer.hashBytes(chunk, 0, length).asBytes()),
                    chunk,
                    length));
    if (directory) {
      BackupSequence.state(snapshot).writeDelimitedTo(chunker);
      chunker.endChunk();
      BackupSequence.write(snapshot, chunker);
    } else {
      Files.copy(snapshot, chunker);
    }
    chunker.endChunk();
    putBatch();
    stored
        .keySet()
        .retainAll(
            chunks.stream()
                .map(it -> StoredSnapshot.belowHistory(it.name()))
                .collect(Collectors.toSet()));
  }

  /** Returns the snapshot whose chunks may be used again; not those that are lost or damaged. */
  private Optional<StoredFile> findParent() throws IOException {
    Holdings holdings = Holdings.of(archive.store().list());
    Optional<StoredFile> parent = holdings.newest(it -> it.history().equals(history));
    try {
      if (parent.isPresent()) {
        noteChunks(archive.existingDescription(parent.get(), "read"), holdings);
      }
    } catch (IOException e) {
      log.atWarn()
          .addKeyValue("reason", e.getMessage())
          .log("uploading all content: the last snapshot cannot be read");
    }
    return parent.filter(it -> !byContent.isEmpty());
  }

  private void noteChunks(StoredSnapshot parent, Holdings holdings) throws IOException {
    Map<String, Long> listed = new HashMap<>();
    for (StoredChunk chunk : parent.chunks()) {
      if (parent.packed(chunk.name()).isPresent()) {
        listed.put(chunk.name(), holdings.chunks().getOrDefault(chunk, 0L));
      }
    }
    Map<String, String> faults = new StoreCheck(archive, scratch).faults(listed, parent);
    if (!faults.isEmpty()) {
      log.atWarn()
          .addKeyValue("chunks", faults.size())
          .log("content of the snapshot store is lost or damaged, uploading it again");
    }
    for (StoredChunk chunk : parent.chunks()) {
      if (listed.containsKey(chunk.name()) && !faults.containsKey(chunk.name())) {
        byContent.put(chunk.content(), chunk);
      }
    }
    stored.putAll(parent.packed());
  }

  private void add(String content, byte[] data, int length) throws IOException {
    count(data, length);
    StoredChunk chunk = byContent.get(content);
    if (chunk == null) {
      chunk =
          new StoredChunk(history, content + "_" + now.toEpochMilli() + archive.packing().suffix());
      byContent.put(content, chunk);
      Path file = scratch.resolve(chunk.name());
      Files.createDirectories(file.resolveSibling(""));
      try (OutputStream out = archive.packing().pack(PrivateFiles.create(file))) {
        out.write(data, 0, length);
      }
      stored.put(StoredSnapshot.belowHistory(chunk.name()), Packed.of(file));
      batch.add(chunk.name());
      batchBytes += length;
    }
    chunks.add(chunk);
    if (batchBytes >= Archive.PART_BYTES) {
      putBatch();
    }
  }

  private void putBatch() throws IOException {
    if (!batch.isEmpty()) {
      patiently(() -> archive.store().putAll(scratch, batch));
    }
    batch.clear();
    batchBytes = 0;
    emptyScratch();
  }

  private void count(byte[] data, int length) {
    progress.accept(bytes);
    checksum.update(data, 0, length);
    bytes += length;
  }

  private void emptyScratch() throws IOException {
    if (Files.exists(scratch)) {
      FileTrees.delete(scratch);
    }
    Files.createDirectory(scratch);
  }

  /** While nothing is stored there is nothing to resume, and the store may be misspelt. */
  private void patiently(Transfer transfer) throws IOException {
    long deadline = System.nanoTime() + PATIENCE.toNanos();
    Backoff backoff = new Backoff(Duration.ofSeconds(30));
    while (true) {
      try {
        transfer.run();
        begun = true;
        return;
      } catch (IOException e) {
        if (!begun || System.nanoTime() - deadline > 0) {
          throw e;
        }
        log.atWarn()
            .addKeyValue("reason", e.getMessage())
            .log("upload to the snapshot store failed, retrying");
      }
      try {
        backoff.pause();
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IOException("this node is stopping", e);
      }
      progress.accept(bytes);
    }
  }
}
