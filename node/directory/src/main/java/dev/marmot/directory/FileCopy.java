package dev.marmot.directory;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies a regular file while it is read from its start on, so that both take one pass. Holes stay
 * holes.
 */
final class FileCopy implements FileContent {
  private static final Logger log = LoggerFactory.getLogger(FileCopy.class);
  private static final int BATCH_BYTES = 256 << 10;

  private final FileContent source;
  private final Path target;
  private final FileChannel copy;
  private long copied;

  /** Reads any number of leading blocks. */
  @FunctionalInterface
  interface Reader {
    void read(FileContent content) throws IOException;
  }

  private FileCopy(FileContent source, Path target) throws IOException {
    this.source = source;
    this.target = target;
    this.copy =
        FileChannel.open(
            target,
            Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
  }

  /**
   * With time, permissions, ACL and, if this user may, the owner. The copy is on the disk when this
   * returns.
   */
  static void copy(Path from, Path to) throws IOException {
    copy(from, to, FileBlocks.FILE_BLOCK_BYTES, content -> {});
  }

  static void copy(Path from, Path to, int blockSize, Reader reader) throws IOException {
    FileStat stat = FileStat.of(from);
    try (FileContent source = FileContent.plain(from, blockSize);
        FileCopy both = new FileCopy(source, to)) {
      reader.read(both);
      ByteBuffer batch = ByteBuffer.allocate(BATCH_BYTES);
      while (both.copied < source.length()) {
        both.read(source.endOfHole(both.copied / blockSize), batch.clear());
      }
      SparseFiles.extend(both.copy, source.length());
      both.copy.truncate(source.length());
      Files.setLastModifiedTime(to, FileTime.from(stat.modified(), TimeUnit.NANOSECONDS));
      copyAcl(from, to);
      Metadata.setMode(to, stat.mode());
      setOwner(to, stat);
      both.copy.force(true);
    }
  }

  private static void copyAcl(Path from, Path to) throws IOException {
    try {
      Acls.copy(from, to);
    } catch (FileSystemException e) { // as on a volume without ACLs
      log.atWarn().addKeyValue("reason", e.getMessage()).log("a copy lacks its file's ACL");
    }
  }

  private static void setOwner(Path path, FileStat stat) throws IOException {
    try {
      Files.setAttribute(path, "unix:gid", stat.gid(), LinkOption.NOFOLLOW_LINKS);
      Files.setAttribute(path, "unix:uid", stat.uid(), LinkOption.NOFOLLOW_LINKS);
    } catch (FileSystemException e) {
      log.atDebug().setCause(e).log("a copy belongs to Marmot's user");
    }
  }

  @Override
  public void read(long first, ByteBuffer into) throws IOException {
    source.read(first, into);
    long offset = first * blockSize();
    if (offset >= copied) {
      SparseFiles.write(copy, target, offset, into.slice(0, into.limit()));
      copied = offset + into.limit();
    }
  }

  @Override
  public long endOfHole(long number) throws IOException {
    return source.endOfHole(number);
  }

  @Override
  public long length() {
    return source.length();
  }

  @Override
  public int blockSize() {
    return source.blockSize();
  }

  @Override
  public void close() throws IOException {
    copy.close();
  }
}
