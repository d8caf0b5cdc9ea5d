package dev.marmot.raft.ratis.peer;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * Recognises nodes of format 1, whose raft port speaks gRPC over HTTP/2 (RFC 9113), and tells them
 * why they are refused. Pure functions.
 */
final class GrpcPeers {
  /** Why a node does not answer, for the caller's operator. */
  static final String ANSWERS =
      "its version is incompatible: it speaks gRPC, as a node of format 1 does; stop all nodes of"
          + " that version and start them with this one";

  /** Why a caller is refused, for the operators of both. */
  static final String CALLS =
      "the caller's version is incompatible: it speaks gRPC, as a node of format 1 does, and this"
          + " raft port belongs to a newer version; upgrade all nodes of format 1";

  /** The beginning of a client's connection preface (section 3.4). */
  private static final byte[] PREFACE = "PRI * HTTP/2".getBytes(StandardCharsets.US_ASCII);

  private static final int FRAME_HEADER = 9;
  private static final byte SETTINGS = 4;
  private static final byte GOAWAY = 7;
  private static final int PROTOCOL_ERROR = 1;

  private GrpcPeers() {}

  /** Whether a connection that begins so comes from a client of HTTP/2. */
  static boolean isClient(byte[] first) {
    return first.length >= PREFACE.length
        && Arrays.equals(first, 0, PREFACE.length, PREFACE, 0, PREFACE.length);
  }

  /** Whether it begins with a SETTINGS frame, as every server of HTTP/2 does. */
  static boolean isServer(byte[] first) {
    byte[] typeFlagsAndStream = {SETTINGS, 0, 0, 0, 0, 0};
    return first.length >= FRAME_HEADER
        && Arrays.equals(first, 3, FRAME_HEADER, typeFlagsAndStream, 0, typeFlagsAndStream.length);
  }

  /** Ends the connection with the reason as debug data, which gRPC puts into its error. */
  static void refuse(OutputStream out) throws IOException {
    byte[] reason = CALLS.getBytes(StandardCharsets.US_ASCII);
    int length = 2 * Integer.BYTES + reason.length;
    ByteBuffer frames = ByteBuffer.allocate(2 * FRAME_HEADER + length);
    frames.putInt(SETTINGS).put((byte) 0).putInt(0);
    frames.putInt(length << Byte.SIZE | GOAWAY).put((byte) 0).putInt(0);
    frames.putInt(0).putInt(PROTOCOL_ERROR).put(reason); // no stream was processed
    out.write(frames.array());
    out.flush();
  }
}
