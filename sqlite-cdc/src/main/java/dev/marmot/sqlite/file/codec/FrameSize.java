package dev.marmot.sqlite.file.codec;

import com.github.luben.zstd.ZstdInputStreamNoFinalizer;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import dev.marmot.proto.v1.ChangeSetRows;
import dev.marmot.proto.v1.Row;
import dev.marmot.proto.v1.TableRows;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Set;

/**
 * Finds out what decoding a frame of rows would take, without taking it: some kilobytes of zstd can
 * stand for gigabytes of objects. Pure functions.
 */
public final class FrameSize {
  /** Half of the heap is for everything else. */
  private static final long ROOM = Runtime.getRuntime().maxMemory() / 2;

  /** About what the object of one field of a message takes. */
  private static final int FIELD_BYTES = 64;

  /** The fields that hold messages, from the outside in: tables, rows, keys and values. */
  private static final List<Set<Integer>> MESSAGES =
      List.of(
          Set.of(ChangeSetRows.TABLES_FIELD_NUMBER),
          Set.of(TableRows.ROWS_FIELD_NUMBER),
          Set.of(Row.KEY_FIELD_NUMBER, Row.VALUES_FIELD_NUMBER, Row.FORMER_FIELD_NUMBER),
          Set.of());

  private FrameSize() {}

  /**
   * Refuses what would end this process. Another node may have more memory, so this says nothing
   * about the rows, and nobody may pass over them for it.
   *
   * @throws IllegalStateException when there is no room for so many bytes
   */
  public static void checkRoom(long bytes) {
    if (bytes > ROOM) {
      throw new IllegalStateException(
          ("cannot read rows of another node: they take %d MiB of memory or more, and the limit"
                  + " is %d MiB; give this node more heap (MARMOT_JAVA_OPTS), or find out who sent"
                  + " them")
              .formatted(bytes >> 20, ROOM >> 20));
    }
  }

  /**
   * About how many bytes of heap its rows take while they are decoded.
   *
   * @param rawBytes its size uncompressed
   * @throws IOException when it holds no rows
   */
  static long of(byte[] frame, int rawBytes) throws IOException {
    try (InputStream raw = new ZstdInputStreamNoFinalizer(new ByteArrayInputStream(frame))) {
      CodedInputStream in = CodedInputStream.newInstance(raw);
      var unused = in.pushLimit(rawBytes);
      return 2L * rawBytes + FIELD_BYTES * fields(in, 0);
    }
  }

  private static long fields(CodedInputStream in, int depth) throws IOException {
    long count = 0;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      int type = WireFormat.getTagWireType(tag);
      count++;
      if (type == WireFormat.WIRETYPE_LENGTH_DELIMITED
          && MESSAGES.get(depth).contains(WireFormat.getTagFieldNumber(tag))) {
        int outer = in.pushLimit(in.readRawVarint32());
        count += fields(in, depth + 1);
        in.popLimit(outer);
      } else if (type == WireFormat.WIRETYPE_START_GROUP || !in.skipField(tag)) {
        throw new IOException("no version writes groups");
      }
    }
    return count;
  }
}
