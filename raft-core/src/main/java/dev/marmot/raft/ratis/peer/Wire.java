package dev.marmot.raft.ratis.peer;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import com.google.protobuf.UnsafeByteOperations;
import dev.marmot.raft.ratis.disk.EntryBytes;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ProtocolException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One end of a connection between nodes: a greeting, then messages, each behind its length. One
 * thread may write while another one reads; anybody may close it, which ends both.
 */
final class Wire implements AutoCloseable {
  private static final Logger logger = LoggerFactory.getLogger(Wire.class);

  /**
   * Tells a node from whatever else answers at a port, and its version. A web server takes it for a
   * request that it refuses at once, and does not wait for more.
   */
  private static final byte[] GREETING = "marmot 1\r\n\r\n".getBytes(StandardCharsets.US_ASCII);

  private static final int NAME_LENGTH = "marmot ".length();

  private static final int BUFFER = 64 << 10;

  /** What surrounds the largest body. */
  private static final int ROOM = 64 << 10;

  /** The largest message of somebody who has not proved yet who he is. */
  private static final int STRANGER_BYTES = 1 << 10;

  /** For larger messages memory is taken as their bytes come, not on the word of their length. */
  private static final int AT_ONCE_BYTES = 512 << 10;

  private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final Socket socket;
  private final CodedOutputStream out;
  private final DataInputStream in;
  private long written = System.nanoTime();

  private int mostBytes = STRANGER_BYTES;
  private Standing standing = () -> {};
  private long checked = System.nanoTime();

  /** What has to stay true of the other end. */
  @FunctionalInterface
  interface Standing {
    void check() throws IOException;
  }

  /**
   * One end.
   *
   * @param socket the one below TLS, since closing that one never waits
   */
  Wire(Socket socket, InputStream in, OutputStream out) {
    this.socket = socket;
    this.out = CodedOutputStream.newInstance(out, BUFFER);
    this.in = new DataInputStream(new BufferedInputStream(in, BUFFER));
  }

  /** The other end has proved who it is; reading fails within seconds when that holds no more. */
  void trustWhile(Standing proved) {
    standing = proved;
    mostBytes = EntryBytes.MAX_MESSAGE + ROOM;
  }

  /** The other end is taken for dead, and reading fails, when it says nothing for so long. */
  void patience(int millis) throws IOException {
    socket.setSoTimeout(millis);
  }

  /** Sends the greeting, with the first message behind it. */
  void greet(MessageLite first) throws IOException {
    out.writeRawBytes(GREETING);
    write(first);
    flush();
  }

  /**
   * Reads the greeting and the first message.
   *
   * @throws ProtocolException when the other end is no node, or one of another version
   */
  <T> T greeted(Parser<T> parser) throws IOException {
    byte[] greeting = in.readNBytes(GREETING.length);
    if (greeting.length == 0) {
      throw new EOFException();
    }

    if (!Arrays.equals(greeting, GREETING)) {
      boolean node =
          greeting.length >= NAME_LENGTH
              && Arrays.equals(greeting, 0, NAME_LENGTH, GREETING, 0, NAME_LENGTH);
      throw new ProtocolException(
          node
              ? "a node of another version answers there"
              : "what answers there is not the raft port of a node");
    }
    return read(parser);
  }

  /** The message may wait here until {@link #flush}. */
  void write(MessageLite message) throws IOException {
    written = System.nanoTime();
    out.writeUInt32NoTag(message.getSerializedSize());
    message.writeTo(out);
  }

  void flush() throws IOException {
    out.flush();
  }

  /** For how long nothing was written. Called by the writing thread. */
  long quietMillis() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - written);
  }

  /** Waits for the next message. Its bytes are a window on what was read, not a copy. */
  <T> T read(Parser<T> parser) throws IOException {
    int first = in.read();
    if (first < 0) {
      throw new EOFException();
    }
    int size = CodedInputStream.readRawVarint32(first, in);
    if (size < 0 || size > mostBytes) {
      throw new ProtocolException("a message of %d bytes".formatted(size));
    }
    byte[] bytes = bytes(size);
    if (System.nanoTime() - checked > CHECK_NANOS) {
      standing.check();
      checked = System.nanoTime();
    }
    CodedInputStream message = UnsafeByteOperations.unsafeWrap(bytes).newCodedInput();
    message.enableAliasing(true);
    return parser.parseFrom(message);
  }

  private byte[] bytes(int size) throws IOException {
    byte[] bytes = new byte[Math.min(size, AT_ONCE_BYTES)];
    in.readFully(bytes);
    while (bytes.length < size) {
      int there = bytes.length;
      bytes = Arrays.copyOf(bytes, Math.min(size, 4 * there));
      in.readFully(bytes, there, bytes.length - there);
    }
    return bytes;
  }

  @Override
  public void close() {
    try {
      socket.close();
    } catch (IOException e) {
      logger.atDebug().setCause(e).log("closing a connection");
    }
  }
}
