package dev.marmot.directory;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.marmot.proto.v1.FileBlock;
import dev.marmot.proto.v1.FileEntry;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;

/** A cut that is being made. Its changes enter the manifest in one open transaction. */
final class CutWriter implements Closeable {
  /** The places of the pieces must fit one entry of the order log. */
  static final long MOST_BYTES = 16L << 30;

  static final long MOST_PATHS = 500_000;

  private final Manifest manifest;
  private final PieceWriter pieces;
  private boolean removedDatabase;
  private long largestId;

  CutWriter(Manifest manifest, Path home) {
    this.manifest = manifest;
    this.pieces = new PieceWriter(home.resolve("cut"));
  }

  /** Returns the id of its row. */
  long put(FileEntry entry) throws IOException {
    if (entry.getKind() == FileEntry.Kind.REMOVED && !removedDatabase) {
      removedDatabase = manifest.has(FileEntry.Kind.DATABASE);
    }
    pieces.add(entry);
    long id = manifest.capture(entry);
    largestId = Math.max(largestId, id);
    return id;
  }

  /** Adds a block to the last entry. */
  void put(long id, long number, byte[] data, ByteString hash) throws IOException {
    pieces.add(
        FileBlock.newBuilder()
            .setNumber(number)
            .setData(UnsafeByteOperations.unsafeWrap(data))
            .build());
    manifest.capture(id, number, hash);
    if (pieces.bytes() > MOST_BYTES) {
      throw new IOException(tooLarge("what has changed at once"));
    }
  }

  static String tooLarge(String what) {
    return "%s exceeds the limit of %d GiB; add large files to --exclude, or keep them elsewhere"
        .formatted(what, MOST_BYTES >> 30);
  }

  void checkPaths() throws IOException {
    if (largestId > MOST_PATHS && manifest.entries() > MOST_PATHS) {
      throw new IOException(
          "it exceeds the limit of %,d files and directories; add some to --exclude"
              .formatted(MOST_PATHS));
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

  @Override
  public void close() throws IOException {
    pieces.close();
  }
}
