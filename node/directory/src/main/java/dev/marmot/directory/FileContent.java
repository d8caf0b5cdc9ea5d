package dev.marmot.directory;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.LinkOption;
import java.nio.file.Path;

/** The blocks of an open file. */
interface FileContent extends Closeable {
  long length();

  int blockSize();

  /** Fills a new or cleared buffer with the blocks from this one on. */
  void read(long first, ByteBuffer into) throws IOException;

  /** Only the last block can be short. */
  default byte[] read(long number) throws IOException {
    ByteBuffer block = ByteBuffer.allocate(lengthOf(number));
    read(number, block);
    return block.array();
  }

  /** The blocks from one up to before the result are whole, and known to be zeros. */
  default long endOfHole(long number) throws IOException {
    return number;
  }

  default long blocks() {
    return FileBlocks.count(length(), blockSize());
  }

  default int lengthOf(long number) {
    return (int) Math.max(0, Math.min(blockSize(), length() - number * blockSize()));
  }

  /** The pages of a database at a commit, or the bytes of any other file. */
  static FileContent open(FileTree tree, String path) throws IOException {
    return DatabaseFiles.isDatabase(tree, path)
        ? DatabaseImage.open(tree, path, DatabaseImage.Known.NOTHING, false)
        : plain(tree.resolve(path), FileBlocks.FILE_BLOCK_BYTES);
  }

  /** The bytes of a file, whatever it holds. */
  static FileContent plain(Path path, int blockSize) throws IOException {
    FileChannel file = FileChannel.open(path, LinkOption.NOFOLLOW_LINKS);
    return new Plain(path, file, file.size(), blockSize);
  }

  /** Its length is that at the moment of opening. */
  record Plain(Path path, FileChannel file, long length, int blockSize) implements FileContent {
    @Override
    public long endOfHole(long number) throws IOException {
      return Math.max(
          number, Math.min(length, SparseFiles.endOfHole(path, number * blockSize)) / blockSize);
    }

    @Override
    public void read(long first, ByteBuffer into) throws IOException {
      FileBlocks.fill(file, first * blockSize, into);
    }

    @Override
    public void close() throws IOException {
      file.close();
    }
  }
}
