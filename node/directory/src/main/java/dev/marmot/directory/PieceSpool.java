package dev.marmot.directory;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A list of compressed pieces in a temporary file, so that their number does not fill the heap. */
final class PieceSpool implements Closeable {
  private final Path path;
  private final List<Long> ends = new ArrayList<>();
  private @Nullable FileChannel file;

  PieceSpool(Path path) {
    this.path = path;
  }

  void add(ByteString piece) throws IOException {
    if (file == null) {
      Files.deleteIfExists(path);
      file =
          FileChannel.open(
              path,
              StandardOpenOption.CREATE_NEW,
              StandardOpenOption.READ,
              StandardOpenOption.WRITE,
              StandardOpenOption.DELETE_ON_CLOSE);
    }
    long start = start(size());
    FileBlocks.write(file, start, piece.asReadOnlyByteBuffer());
    ends.add(start + piece.size());
  }

  private long start(int number) {
    return number == 0 ? 0 : ends.get(number - 1);
  }

  int size() {
    return ends.size();
  }

  ByteString get(int number) throws IOException {
    int length = (int) (ends.get(number) - start(number));
    return UnsafeByteOperations.unsafeWrap(
        FileBlocks.read(Objects.requireNonNull(file), start(number), length).array());
  }

  @Override
  public void close() throws IOException {
    if (file != null) {
      file.close();
    }
  }
}
