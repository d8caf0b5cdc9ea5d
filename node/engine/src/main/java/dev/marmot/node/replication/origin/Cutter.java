package dev.marmot.node.replication.origin;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.marmot.node.replication.order.Checksum;
import dev.marmot.node.replication.order.Outlines;
import dev.marmot.node.replication.order.ProtocolViolation;
import dev.marmot.proto.v1.DeferredKeys;
import dev.marmot.proto.v1.Record;
import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.ChangeSetId;
import dev.marmot.sqlite.LargeValue;
import dev.marmot.sqlite.LogRow;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.file.codec.ChangeSetCodec;
import dev.marmot.sqlite.file.codec.Slicer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.IntSupplier;

/** Cuts what was captured into chunks and writes its record. Immutable. */
public final class Cutter {
  /** A part's record shares its entry with thousands, so a larger schema travels in chunks. */
  private static final int MOST_PART_SCHEMA_BYTES = 16 << 10;

  /** For the same reason. */
  private static final int MAX_PART_DEFERRED = 8;

  private final int self;
  private final IntSupplier shards;
  private final int inlineLimit;
  private final ProtocolRules rules;

  /**
   * @param shards number of data shards now; where a chunk goes has no meaning
   */
  public Cutter(int self, IntSupplier shards, int inlineLimit, ProtocolRules rules) {

    this.self = self;
    this.shards = shards;
    this.inlineLimit = inlineLimit;
    this.rules = rules;
  }

  /**
   * A change set of these changes.
   *
   * @param outlines is told of it
   */
  public InFlight cut(ChangeSetId id, CapturedChanges captured, Outlines outlines) {
    return cut(id, captured, Map.of(), outlines, Record.newBuilder());
  }

  /**
   * The same with a record that has the fields which do not follow from the changes, and with
   * {@link NewValues}.
   */
  InFlight cut(
      ChangeSetId id,
      CapturedChanges captured,
      Map<LargeValue, Long> values,
      Outlines outlines,
      Record.Builder record) {
    List<RowImage> outline = new ArrayList<>(captured.rows().size());
    InFlight f =
        cut(
            id,
            captured,
            values,
            record,
            roomBeside(captured.deferred()),
            rows -> outline.addAll(ChangeSetCodec.outlines(rows)));
    if (captured.schema().isEmpty()) {
      outlines.add(f.record(), outline);
    }
    return f;
  }

  /** A part of a large transaction: its record is small, and none of its rows stays in memory. */
  InFlight part(
      ChangeSetId id,
      CapturedChanges captured,
      Map<LargeValue, Long> values,
      Record.Builder record) {
    return cut(
        id,
        captured,
        values,
        record
            .setJoined(!captured.complete())
            .setPlain(
                captured.rows().stream()
                    .noneMatch(it -> it.over() || !it.edit().newKey().isEmpty())),
        new Room(0, MOST_PART_SCHEMA_BYTES),
        rows -> {});
  }

  private InFlight cut(
      ChangeSetId id,
      CapturedChanges captured,
      Map<LargeValue, Long> values,
      Record.Builder record,
      Room room,
      Consumer<List<RowImage>> sliced) {
    if (id.origin() != self) {
      throw new ProtocolViolation("cannot cut change set " + id + ": it is not of node " + self);
    }

    List<Piece> pieces = new ArrayList<>();
    Record schema = Record.newBuilder().addAllSchema(captured.schema()).build();
    if (!captured.schema().isEmpty() && schema.getSerializedSize() > room.schemaBytes()) {
      addPieces(pieces, schema.toByteString(), 1);
    }
    int schemaChunks = pieces.size();
    long bytes =
        Slicer.slice(
            captured.rows(), rules.pieceBytes(), sliced.andThen(rows -> addPieces(pieces, rows)));
    boolean inline =
        values.isEmpty()
            && pieces.size() == 1
            && pieces.size() > schemaChunks
            && pieces.get(0).bytes().size() < room.rowBytes();
    record
        .setId(id.toWire())
        .setChecksum(Checksum.of(pieces.stream().map(Piece::bytes).toList()))
        .setMaxSeq(captured.maxSeq())
        .setNewestSeq(captured.newest().seq())
        .setMark(captured.newest().mark())
        .setFile(captured.file())
        .setBase(captured.base())
        .setSchemaVersion(captured.schemaVersion())
        .addAllSchema(schemaChunks == 0 ? captured.schema() : List.of())
        .setSchemaChunks(schemaChunks)
        .setCapturedMillis(captured.atMillis())
        .setUnfinished(captured.unfinished())
        .addAllChecksums(captured.checksums());
    if (captured.keys().getSerializedSize() > 0) {
      record.setKeys(captured.keys());
    }
    if (captured.deferred().getSinceCount() > 0) {
      record.setDeferred(record.getJoined() ? ofPart(captured) : captured.deferred());
    }
    if (inline) {
      record.setInlineRows(pieces.remove(0).bytes());
    }
    int valueChunks = values.keySet().stream().mapToInt(LargeValue::pieces).sum();
    Record done = record.setChunks(pieces.size() + valueChunks).setValueChunks(valueChunks).build();
    InFlight f = new InFlight(id, done, captured.rows().size(), bytes);
    pieces.forEach(piece -> f.addPiece(piece.bytes(), piece.continues(), piece.shard()));
    values.forEach((value, keyHash) -> f.addValue(value, shardOf(keyHash, shards.getAsInt())));
    return f;
  }

  /** Deferred keys take the room of the schema first, and then that of the rows. */
  private Room roomBeside(DeferredKeys deferred) {
    int taken = deferred.getSerializedSize();
    int schemaBytes = rules.chunkBytes() - inlineLimit;
    return new Room(inlineLimit - Math.clamp(taken - schemaBytes, 0, taken), schemaBytes - taken);
  }

  /**
   * Of many deferred keys, a part names only those of its own rows. One position covers the rest.
   */
  private static DeferredKeys ofPart(CapturedChanges captured) {
    DeferredKeys all = captured.deferred();
    if (all.getSinceCount() <= MAX_PART_DEFERRED) {
      return all;
    }
    DeferredKeys.Builder named =
        DeferredKeys.newBuilder().setOthersSince(Collections.min(all.getSinceMap().values()));
    captured.rows().stream()
        .map(RowImage::keyHash)
        .filter(all::containsSince)
        .forEach(key -> named.putSince(key, all.getSinceOrThrow(key)));
    return named.build();
  }

  /** Compresses rows; a frame that is too large for one log entry continues in further pieces. */
  private void addPieces(List<Piece> pieces, List<RowImage> rows) {
    ByteString frame = UnsafeByteOperations.unsafeWrap(ChangeSetCodec.encode(rows));
    addPieces(pieces, frame, shardOf(rows.get(0).keyHash(), shards.getAsInt()));
  }

  /** The shard of a chunk whose first row has this key hash. */
  public static int shardOf(long keyHash, int shards) {
    return 1 + (int) Long.remainderUnsigned(keyHash, shards);
  }

  private void addPieces(List<Piece> pieces, ByteString frame, int shard) {
    for (int from = 0; from < frame.size(); from += rules.chunkBytes()) {
      int to = Math.min(frame.size(), from + rules.chunkBytes());
      pieces.add(new Piece(frame.substring(from, to), to < frame.size(), shard));
    }
  }

  /**
   * A change set without rows, for a fence or a watermark: its number makes it happen exactly once.
   */
  InFlight empty(
      ChangeSetId id, Record.Builder record, long maxSeq, LogRow newest, ReplicaState state) {
    record
        .setId(id.toWire())
        .setMaxSeq(maxSeq)
        .setNewestSeq(newest.seq())
        .setMark(newest.mark())
        .setFile(state.file())
        .setBase(state.position())
        .setSchemaVersion(state.schemaVersion());
    return new InFlight(id, record.build(), 0, 0);
  }

  /** What a record may hold itself, in place of chunks. */
  private record Room(int rowBytes, int schemaBytes) {}

  private record Piece(ByteString bytes, boolean continues, int shard) {}
}
