package dev.marmot.directory;

import dev.marmot.raft.Failures;
import dev.marmot.raft.JobThread;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;

/** Files that are written, and then synced together, so that they share the disk's flushes. */
final class OpenFiles implements Closeable {
  private static final int THREADS = 16;

  /** Has threads only while files are synced. */
  private static final ExecutorService SYNCS = JobThread.pool("directory-sync");

  private final List<FileChannel> files = new ArrayList<>();

  FileChannel open(Path path) throws IOException {
    FileChannel file =
        FileChannel.open(
            path, StandardOpenOption.READ, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS);
    files.add(file);
    return file;
  }

  void sync() throws IOException {
    Queue<FileChannel> unsynced = new ConcurrentLinkedQueue<>(files);
    CompletableFuture<?>[] syncs = new CompletableFuture<?>[Math.min(THREADS, files.size())];
    Arrays.setAll(syncs, thread -> CompletableFuture.runAsync(() -> sync(unsynced), SYNCS));
    try {
      CompletableFuture.allOf(syncs).join();
    } catch (CompletionException e) {
      throw new IOException("cannot sync a file: " + Failures.reason(e), e);
    }
  }

  private static void sync(Queue<FileChannel> unsynced) {
    try {
      for (FileChannel file = unsynced.poll(); file != null; file = unsynced.poll()) {
        file.force(true);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() throws IOException {
    for (FileChannel file : files) {
      file.close();
    }
  }
}
