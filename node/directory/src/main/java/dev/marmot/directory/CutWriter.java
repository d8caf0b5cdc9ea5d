package dev.marmot.directory;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.marmot.proto.v1.FileBlock;
import dev.marmot.proto.v1.FileEntry;
import java.io.Closeable;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;

/** A cut that is being made. Its changes enter the manifest in one open transaction. */
final class CutWriter implements Closeable {
  /** Of a cluster's first files, the Raft logs carry so much. The standbys fetch the rest. */
  private static final long FIRST_BYTES = 16 << 20;

  private final Manifest manifest;
  private final PieceWriter pieces;

  /** The same cut without its staged blocks. */
  private final PieceWriter hashes;

  private final long largeBytes;

  /** Plus the id of a row, it names that row's staged file. Empty if none may be staged. */
  private final OptionalLong stagedBase;

  private boolean inLargeFile;
  private long stagedBytes;
  private boolean removedDatabase;
  private long largestId;

  private boolean lacksData;
  private int moves;
  private long blocks;

  /** For the new path of each detached file, the number of its rename. */
  private final Map<String, Integer> detached = new HashMap<>();

  CutWriter(ReplicaParts parts, OptionalLong stagedBase) {
    this.manifest = parts.manifest();
    this.pieces = new PieceWriter(parts.options().home().resolve("cut"));
    this.hashes = new PieceWriter(parts.options().home().resolve("cut-hashes"));
    this.largeBytes = parts.options().largeBytes();
    this.stagedBase = stagedBase;
  }

  /** Removes a file, but keeps its blocks for another path. */
  void detach(String from, String to) throws IOException {
    removedDatabase |= manifest.has(FileEntry.Kind.DATABASE);
    detached.put(to, ++moves);
    move(Manifest.removal(from), moves);
  }

  /** Returns whether a detached file has got this path, whose parent is in the manifest. */
  boolean attach(String path) throws IOException {
    Integer move = detached.remove(path);
    if (move != null) {
      move(
          manifest.find(Manifest.detached(move)).orElseThrow().entry().toBuilder()
              .setPath(path)
              .build(),
          move);
    }
    return move != null;
  }

  private void move(FileEntry entry, int move) throws IOException {
    pieces.add(entry, move);
    manifest.move(entry, move, Manifest.Status.RESTORED);
  }

  /** Returns the id of its row. */
  long put(FileEntry entry) throws IOException {
    if (entry.getKind() == FileEntry.Kind.REMOVED && !removedDatabase) {
      removedDatabase = manifest.has(FileEntry.Kind.DATABASE);
    }
    inLargeFile = entry.getKind() == FileEntry.Kind.FILE && entry.getLength() >= largeBytes;
    pieces.add(entry);
    long id = manifest.capture(entry);
    largestId = Math.max(largestId, id);
    return id;
  }

  /** Adds a block to the last entry. */
  void put(long id, long number, ByteString data, ByteString hash) throws IOException {
    FileBlock.Builder block = FileBlock.newBuilder().setNumber(number);
    boolean fetched = manifest.state().getCuts() == 0 && pieces.bytes() > FIRST_BYTES;
    if (fetched || hash.equals(FileBlocks.ZEROS_HASH)) {
      block.setHash(hash);
      lacksData |= fetched;
    } else {
      block.setData(UnsafeByteOperations.unsafeWrap(data.toByteArray()));
      if (inLargeFile && stagedBase.isPresent()) {
        block.setHash(hash).setStagedFile(stagedBase.getAsLong() + id);
        stagedBytes += data.size();
      }
    }
    pieces.add(block.build());
    blocks++;
    manifest.capture(id, number, hash);
    if (pieces.bytes() > DirectoryLimits.CUT_BYTES) {
      throw new IOException(
          DirectoryLimits.tooLarge("what has changed at once", DirectoryLimits.CUT_BYTES));
    }
  }

  long blocks() {
    return blocks;
  }

  /** Whether only this node has some of its blocks. */
  boolean lacksData() {
    return lacksData;
  }

  /** Call after the last change. */
  void finish() throws IOException {
    if (moves > 0) {
      manifest.dropDetached();
    }
    if (largestId > DirectoryLimits.PATHS && manifest.entries() > DirectoryLimits.PATHS) {
      throw new IOException(DirectoryLimits.tooMany("it exceeds"));
    }
  }

  /** Whether it leaves no file where there was a database. */
  boolean emptiesDirectory() {
    return removedDatabase && !manifest.hasFiles();
  }

  boolean isEmpty() {
    return pieces.bytes() == 0;
  }

  PieceWriter pieces() {
    return pieces;
  }

  /** The bytes to stage; 0 if they are too few to pay for writing the cut again. */
  long stagedBytes() {
    return stagedBytes >= Math.max(largeBytes, pieces.bytes() / 2) ? stagedBytes : 0;
  }

  PieceWriter hashes() {
    return hashes;
  }

  @Override
  public void close() throws IOException {
    try (hashes) {
      pieces.close();
    }
  }
}
