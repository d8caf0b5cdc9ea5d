package dev.marmot.node.failover.proxy;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.vertx.core.Future;
import java.io.EOFException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A queue of request bytes in a temporary file. Its operations run in their order, beside the
 * proxy's loop.
 */
final class UploadSpool {
  private static final Logger log = LoggerFactory.getLogger(UploadSpool.class);

  /** The disk also has the Raft logs. */
  private static final long RESERVE_BYTES = 1L << 30;

  private final ProxyLoop loop;
  private final Path directory;
  private @Nullable FileChannel file;
  private long start;
  private long end;

  UploadSpool(ProxyLoop loop, Path directory) {
    this.loop = loop;
    this.directory = directory;
  }

  long bytes() {
    return end - start;
  }

  /** False if the disk has no room for it. */
  Future<Boolean> add(ByteString data) {
    return loop.vertx()
        .executeBlocking(
            () -> {
              if (directory.toFile().getUsableSpace() < RESERVE_BYTES) {
                return false;
              }
              if (file == null) {
                file =
                    FileChannel.open(
                        Files.createTempFile(directory, "upload", ""),
                        StandardOpenOption.READ,
                        StandardOpenOption.WRITE,
                        StandardOpenOption.DELETE_ON_CLOSE);
              }
              ByteBuffer bytes = ByteBuffer.wrap(data.toByteArray());
              while (bytes.hasRemaining()) {
                file.write(bytes, end + bytes.position());
              }
              return true;
            })
        .otherwise(
            failure -> {
              log.atWarn()
                  .setCause(failure)
                  .log("cannot spool an upload; passing it on as it arrives");
              return false;
            })
        .map(
            added -> {
              end += added ? data.size() : 0;
              return added;
            });
  }

  Future<ByteString> take(int most) {
    ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(most, bytes()));
    return loop.vertx()
        .executeBlocking(
            () -> {
              while (bytes.hasRemaining()) {
                if (Objects.requireNonNull(file).read(bytes, start + bytes.position()) < 0) {
                  throw new EOFException("the spool of an upload is truncated");
                }
              }
              return UnsafeByteOperations.unsafeWrap(bytes.array());
            })
        .map(
            data -> {
              start += data.size();
              if (start == end) {
                start = 0;
                end = 0;
              }
              return data;
            });
  }

  void close() {
    loop.vertx()
        .executeBlocking(
            () -> {
              if (file != null) {
                file.close();
              }
              return true;
            })
        .onFailure(
            failure -> log.atWarn().setCause(failure).log("cannot close the spool of an upload"));
  }
}
