package dev.marmot.sqlite.file.codec;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdCompressCtx;
import com.github.luben.zstd.ZstdDecompressCtx;
import com.github.luben.zstd.ZstdException;
import com.google.protobuf.CodedOutputStream;
import dev.marmot.proto.v1.ChangeSetRows;
import dev.marmot.proto.v1.TableRows;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.LargeValue;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.TableShape;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Row images to a zstd frame of {@code ChangeSetRows} and back. Pure functions.
 *
 * <p>Rows are grouped by shape, in the order in which shapes first appear; the order of rows is
 * kept within a shape. Across tables the order inside a change set has no meaning: its rows are the
 * outcome of one read transaction, at most one per key.
 */
public final class ChangeSetCodec {
  /** Most uncompressed bytes of one frame; what claims more is refused on both sides. */
  public static final int MAX_RAW_BYTES = 256 << 20;

  // Level 1: rows are small and repetitive, higher levels cost more time than they save bytes.
  private static final int LEVEL = 1;

  /** Up to this size, making a context costs more than using it, so all threads share one. */
  private static final int SMALL_BYTES = 2 << 10;

  /** RFC 8878, section 3.1.2. */
  private static final int SKIPPABLE_FRAME = 0x184D2A50;

  private static final ZstdCompressCtx COMPRESSOR = new ZstdCompressCtx().setLevel(LEVEL);
  private static final ZstdDecompressCtx DECOMPRESSOR = new ZstdDecompressCtx();

  private ChangeSetCodec() {}

  /**
   * Compresses rows.
   *
   * @throws CodecException when they take more than {@link #MAX_RAW_BYTES}
   */
  public static byte[] encode(List<RowImage> rows) {
    List<Group> groups = byShape(rows).stream().map(Group::new).toList();
    long size = groups.stream().mapToLong(group -> RowEncoder.fieldSize(group.size)).sum();
    if (size > MAX_RAW_BYTES) {
      throw new CodecException(
          "cannot encode rows of table "
              + rows.get(0).table()
              + ": they take "
              + size
              + " bytes and at most "
              + MAX_RAW_BYTES
              + " are allowed; shorten the values, or exclude the table");
    }
    byte[] raw = new byte[(int) size];
    CodedOutputStream out = CodedOutputStream.newInstance(raw);
    groups.forEach(group -> group.writeTo(out));
    out.checkNoSpaceLeft();
    return withReferences(compress(raw), rows);
  }

  /** Repeats the rows' large values in a frame that zstd skips, where a search can find them. */
  private static byte[] withReferences(byte[] frame, List<RowImage> rows) {
    List<LargeValue> large = new ArrayList<>(0);
    for (int i = 0; i < rows.size(); i++) {
      large.addAll(LargeValue.among(rows.get(i).values()));
    }
    if (large.isEmpty()) {
      return frame;
    }
    int size = large.size() * LargeValue.REFERENCE_BYTES;
    ByteBuffer both = ByteBuffer.allocate(frame.length + 2 * Integer.BYTES + size);
    both.order(ByteOrder.LITTLE_ENDIAN).put(frame).putInt(SKIPPABLE_FRAME).putInt(size);
    large.forEach(it -> both.put(it.reference()));
    return both.array();
  }

  private static byte[] compress(byte[] raw) {
    int size = raw.length;
    if (size > SMALL_BYTES) {
      return Zstd.compress(raw, LEVEL);
    }
    synchronized (COMPRESSOR) {
      return COMPRESSOR.compress(raw);
    }
  }

  private static byte[] decompress(byte[] frame, int size) {
    if (size > SMALL_BYTES) {
      return Zstd.decompress(frame, size);
    }
    synchronized (DECOMPRESSOR) {
      return DECOMPRESSOR.decompress(frame, size);
    }
  }

  /**
   * Reads a frame back.
   *
   * @throws CodecException when the bytes are no such frame, or claim more than {@link
   *     #MAX_RAW_BYTES}
   * @throws IllegalStateException when this process has too little memory for them
   */
  public static List<RowImage> decode(byte[] frame) {
    return read(frame, MAX_RAW_BYTES).rows();
  }

  /** The same with their size. */
  public static Decoded read(byte[] frame) {
    return read(frame, MAX_RAW_BYTES);
  }

  /**
   * The rows of a frame. Immutable.
   *
   * @param bytes about as {@link Slicer#rawBytes} counts them
   */
  public record Decoded(List<RowImage> rows, long bytes) {}

  static Decoded read(byte[] frame, int maxRawBytes) {
    long claimed = frame.length == 0 ? -1 : Zstd.getFrameContentSize(frame);
    if (claimed < 0 || claimed > maxRawBytes) {
      throw new CodecException(
          "cannot decode rows: the frame of "
              + frame.length
              + " bytes claims "
              + (claimed < 0 ? "no size" : claimed + " bytes")
              + " and at most "
              + maxRawBytes
              + " are allowed; it is damaged or from a newer version");
    }
    try {
      if (claimed > 2 * ProtocolRules.PIECE_BYTES) {
        FrameSize.checkRoom(FrameSize.of(frame, (int) claimed));
      }
      return new RowDecoder(decompress(frame, (int) claimed)).read();
    } catch (ZstdException | IOException e) {
      throw new CodecException(
          "cannot decode rows: the frame of "
              + frame.length
              + " bytes is damaged; it must be fetched again",
          e);
    }
  }

  /** One row without its shape, uncompressed, for this process alone. It may lack its values. */
  public static byte[] encodeRow(RowImage row) {
    byte[] raw = new byte[Math.toIntExact(RowEncoder.size(row))];
    try {
      RowEncoder.write(CodedOutputStream.newInstance(raw), row);
    } catch (IOException e) {
      throw miscounted(e);
    }
    return raw;
  }

  private static IllegalStateException miscounted(IOException cause) {
    return new IllegalStateException("rows take more bytes than were counted", cause);
  }

  public static RowImage decodeRow(TableShape shape, byte[] raw) throws IOException {
    return new RowDecoder(raw).row(shape);
  }

  /** The rows without their values, in the order in which a frame of them is decoded. */
  public static List<RowImage> outlines(List<RowImage> rows) {
    List<RowImage> outlines = new ArrayList<>(rows.size());
    Edit shared = Edit.NONE; // the rows of a bulk update mostly have one
    for (List<RowImage> same : byShape(rows)) {
      for (int i = 0; i < same.size(); i++) {
        RowImage row = same.get(i);
        shared = row.edit().hasColumnsOf(shared) ? shared : row.edit().withoutValues();
        outlines.add(row.edited(shared, row.over()).with(List.of()));
      }
    }
    return outlines;
  }

  private static Collection<List<RowImage>> byShape(List<RowImage> rows) {
    Map<TableShape, List<RowImage>> byShape = new LinkedHashMap<>();
    TableShape shape = null;
    List<RowImage> same = null;
    for (RowImage image : rows) {
      if (same == null || !Objects.equals(image.shape(), shape)) {
        shape = image.shape();
        same = byShape.computeIfAbsent(shape, first -> new ArrayList<>());
      }
      same.add(image);
    }
    return byShape.values();
  }

  /**
   * Rows of one shape, as a {@code TableRows} message with its fields in the order of their
   * numbers.
   */
  private static final class Group {
    private final TableRows names;
    private final List<RowImage> rows;
    private final long[] rowSizes;
    private final TableRows ids;
    private final long size;

    Group(List<RowImage> rows) {
      TableShape shape = rows.get(0).shape();
      this.rows = rows;
      names =
          TableRows.newBuilder()
              .setTable(shape.table())
              .setRowidKey(shape.rowidKey())
              .addAllKeyColumns(shape.keyColumns())
              .addAllColumns(shape.columns())
              .build();
      ids =
          TableRows.newBuilder()
              .setId(shape.ids().table())
              .addAllColumnIds(shape.ids().columns())
              .build();
      rowSizes = new long[rows.size()];
      long all = 0;
      for (int i = 0; i < rowSizes.length; i++) {
        rowSizes[i] = RowEncoder.size(rows.get(i));
        all += RowEncoder.fieldSize(rowSizes[i]);
      }
      size = all + names.getSerializedSize() + ids.getSerializedSize();
    }

    void writeTo(CodedOutputStream out) {
      try {
        RowEncoder.beginField(out, ChangeSetRows.TABLES_FIELD_NUMBER, size);
        names.writeTo(out);
        for (int i = 0; i < rowSizes.length; i++) {
          RowEncoder.beginField(out, TableRows.ROWS_FIELD_NUMBER, rowSizes[i]);
          RowEncoder.write(out, rows.get(i));
        }
        ids.writeTo(out);
      } catch (IOException e) {
        throw miscounted(e);
      }
    }
  }
}
