package dev.marmot.directory;

import com.google.protobuf.UnsafeByteOperations;
import dev.marmot.proto.v1.DirectoryState;
import dev.marmot.proto.v1.FileChange;
import dev.marmot.proto.v1.FileEntry;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Path;

/**
 * The backup of a directory as a stream in which equal files are equal bytes, wherever SQLite has
 * put them: all entries, and then all blocks (docs/reference/formats.md). Stateless.
 */
public final class BackupSequence {
  private BackupSequence() {}

  public static void write(Path file, OutputStream stream) throws IOException {
    DataOutputStream out = new DataOutputStream(stream);
    try (BackupFile backup = BackupFile.open(file, false)) {
      backup.visit(
          items -> {
            for (BackupFile.Item item : items) {
              item.entry().writeDelimitedTo(out);
            }
          });
      FileEntry.getDefaultInstance().writeDelimitedTo(out);
      backup.visit(
          items -> {
            for (BackupFile.Item item : items) {
              for (long number = 0; number < FileBlocks.count(item.entry()); number++) {
                byte[] block = backup.block(item, number);
                out.writeInt(block.length);
                out.write(block);
              }
            }
          });
    }
  }

  /** What the stream lacks, because it differs in every backup. */
  public static DirectoryState state(Path file) throws IOException {
    try (BackupFile backup = BackupFile.open(file, false)) {
      return backup.state();
    }
  }

  /** Makes a backup in an empty file, from the state and the stream. It has yet to be sealed. */
  public static void read(InputStream stream, Path file) throws IOException {
    DataInputStream in = new DataInputStream(stream);
    try (BackupFile backup = BackupFile.begin(file, DirectoryState.parseDelimitedFrom(in))) {
      for (FileEntry entry = FileEntry.parseDelimitedFrom(in);
          !entry.getPath().isEmpty();
          entry = FileEntry.parseDelimitedFrom(in)) {
        backup.apply(FileChange.newBuilder().setEntry(entry).build());
      }
      backup.visit(
          items -> {
            for (BackupFile.Item item : items) {
              for (long number = 0; number < FileBlocks.count(item.entry()); number++) {
                byte[] block = in.readNBytes(in.readInt());
                backup.put(
                    item.id(),
                    number,
                    block.length == 0 ? FileBlocks.ZEROS_HASH : FileBlocks.hash(block),
                    UnsafeByteOperations.unsafeWrap(block));
              }
            }
          });
      backup.sql().commit();
    }
  }
}
