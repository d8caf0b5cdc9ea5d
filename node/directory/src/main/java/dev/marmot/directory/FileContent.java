package dev.marmot.directory;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Optional;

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

  default long blocks() {
    return FileBlocks.count(length(), blockSize());
  }

  default int lengthOf(long number) {
    return (int) Math.max(0, Math.min(blockSize(), length() - number * blockSize()));
  }

  /** The pages of a database at a commit, or the bytes of any other file. */
  static FileContent open(FileTree tree, String path) throws IOException {
    return DatabaseFiles.isDatabase(tree, path)
        ? DatabaseImage.open(tree, path, Optional.empty(), false)
        : plain(tree.resolve(path), FileBlocks.FILE_BLOCK_BYTES);
  }

  /** The bytes of a file, whatever it holds. */
  static FileContent plain(Path path, int blockSize) throws IOException {
    FileChannel file = FileChannel.open(path, LinkOption.NOFOLLOW_LINKS);
    return new Plain(file, file.size(), blockSize);
  }

  /** Its length is that at the moment of opening. */
  record Plain(FileChannel file, long length, int blockSize) implements FileContent {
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
