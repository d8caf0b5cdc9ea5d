package dev.marmot.node.feed.sink;

import com.github.luben.zstd.ZstdOutputStream;
import dev.marmot.node.common.units.Durations;
import dev.marmot.node.common.units.Sizes;
import dev.marmot.node.feed.event.ChangeEvent;
import dev.marmot.sqlite.file.db.PrivateFiles;
import dev.marmot.sqlite.file.db.WalSync;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writes an event to a line, in numbered files of one directory. The newest file is plain, so that
 * it can be followed; it is compressed when it is complete. Confined to one thread.
 */
final class FileSink implements ChangeSink {
  static final BuiltIn KIND =
      new BuiltIn(
          Set.of("file"),
          Set.of("rotate-size", "rotate-age", "compress", "fsync"),
          (spec, context) -> new FileSink(spec));
  private static final int BUFFER_BYTES = 64 << 10;

  private final String name;
  private final Path directory;
  private final long mostBytes;
  private final Duration mostAge;
  private final boolean compresses;
  private final boolean syncs;
  private @Nullable Newest newest;
  private long bytes;
  private boolean inTransaction;

  private record Newest(
      Path path, @Nullable Object fileKey, FileChannel channel, OutputStream out, long sinceNanos) {
    /** Writes to a deleted file succeed, and reach no reader. */
    boolean isInPlace() throws IOException {
      return Files.exists(path) && Objects.equals(fileKey, fileKeyOf(path));
    }
  }

  private FileSink(SinkSpec spec) {
    if (spec.url().isOpaque() || spec.url().getAuthority() != null) {
      throw new IllegalArgumentException(
          "must name a directory with its whole path, as in file:/var/log/shop");
    }
    this.name = spec.name();
    this.directory = Path.of(spec.url().getPath());
    this.mostBytes = spec.option("rotate-size", "128MiB", Sizes::parse);
    this.mostAge = spec.option("rotate-age", "1d", Durations::parse);
    this.compresses = spec.chooses("compress", "none", "zstd");
    this.syncs = !spec.chooses("fsync", "batch", "rotation");
  }

  @Override
  public void write(List<ChangeEvent> events) throws IOException {
    if (newest != null && !newest.isInPlace()) {
      close();
    }
    rotateIfDue();
    for (ChangeEvent event : events) {
      if (newest == null) {
        newest = begin();
      }
      event.json().writeTo(newest.out());
      newest.out().write('\n');
      bytes += event.json().size() + 1;
      inTransaction = event.kind() != ChangeEvent.Kind.END;
      rotateIfDue();
    }
    if (newest != null && !events.isEmpty()) {
      flush(newest);
    }
  }

  private void flush(Newest file) throws IOException {
    file.out().flush();
    if (syncs) {
      file.channel().force(false);
    }
    if (!file.isInPlace()) {
      throw new IOException(
          file.path() + " was removed during a write; its last events go to a new file");
    }
  }

  private static @Nullable Object fileKeyOf(Path file) throws IOException {
    return Files.readAttributes(file, BasicFileAttributes.class).fileKey();
  }

  private void rotateIfDue() throws IOException {
    Newest file = newest;
    if (file != null
        && !inTransaction
        && (bytes >= mostBytes
            || Duration.ofNanos(System.nanoTime() - file.sinceNanos()).compareTo(mostAge) >= 0)) {
      flush(file);
      close();
      complete(file.path());
    }
  }

  /**
   * Files are numbered by the time, so that a name does not come again when older files were taken
   * away.
   */
  private Newest begin() throws IOException {
    Files.createDirectories(directory);
    Pattern names = Pattern.compile(name + "-([0-9]{13})\\.jsonl(\\.zst)?");
    long last;
    try (Stream<Path> files = Files.list(directory)) {
      last =
          files
              .map(file -> names.matcher(file.getFileName().toString()))
              .filter(Matcher::matches)
              .mapToLong(found -> Long.parseLong(found.group(1)))
              .max()
              .orElse(0);
    }
    if (Files.exists(file(last))) {
      complete(file(last));
    }
    Path path = file(Math.max(last + 1, System.currentTimeMillis()));
    PrivateFiles.shareAsItsDirectory(PrivateFiles.create(path));
    WalSync.force(directory);
    FileChannel channel =
        FileChannel.open(path, StandardOpenOption.APPEND); // a reader may empty it
    var unused = channel.lock();
    bytes = 0;
    return new Newest(
        path,
        fileKeyOf(path),
        channel,
        new BufferedOutputStream(Channels.newOutputStream(channel), BUFFER_BYTES),
        System.nanoTime());
  }

  private Path file(long number) {
    return directory.resolve("%s-%013d.jsonl".formatted(name, number));
  }

  /** A line that a crash tore was never confirmed, and comes again. */
  private void complete(Path file) throws IOException {
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      if (channel.tryLock() == null) {
        return; // a node that shares the directory was paused, and has not closed it yet
      }
      ByteBuffer one = ByteBuffer.allocate(1);
      long end = channel.size();
      while (end > 0 && channel.read(one.clear(), end - 1) == 1 && one.get(0) != '\n') {
        end--;
      }
      channel.truncate(end).force(true);
    }
    if (compresses) {
      Path next = directory.resolve("." + name + ".new");
      Files.deleteIfExists(next);
      try (OutputStream out =
          new ZstdOutputStream(Files.newOutputStream(PrivateFiles.create(next)), 1)
              .setChecksum(true)) {
        Files.copy(file, out);
      }
      PrivateFiles.shareAsItsDirectory(next);
      WalSync.force(next);
      Files.move(next, Path.of(file + ".zst"), StandardCopyOption.ATOMIC_MOVE);
      WalSync.force(directory);
      Files.delete(file);
    }
  }

  @Override
  public void close() throws IOException {
    Newest file = newest;
    newest = null;
    if (file != null) {
      file.channel().close();
    }
  }
}
