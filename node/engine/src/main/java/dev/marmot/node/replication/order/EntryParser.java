package dev.marmot.node.replication.order;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import dev.marmot.proto.v1.Chunk;
import dev.marmot.proto.v1.OrderItem;
import dev.marmot.proto.v1.OrderLogEntry;
import dev.marmot.proto.v1.Record;
import dev.marmot.proto.v1.SchemaPart;
import dev.marmot.proto.v1.ShardEntry;
import dev.marmot.raft.LogId;
import dev.marmot.raft.PeerIdentity;
import dev.marmot.sqlite.file.codec.CodecException;
import dev.marmot.sqlite.file.codec.CreateText;
import java.util.List;
import java.util.Optional;

/**
 * Reads the entries of the raft logs. Stateless.
 *
 * <p>Bytes that no version ever wrote are an entry without effect: they are the same bytes on every
 * node, so every node passes over them. An entry of a newer format is another matter: who knows it
 * applies it, so who does not must stop.
 */
public final class EntryParser {

  /** What this version writes, and the newest that it reads. */
  public static final int NEWEST = PeerIdentity.FORMAT;

  /** Far more chunks than the largest change set has. */
  private static final int MOST_CHUNKS = 1 << 20;

  private EntryParser() {}

  /** What an entry of the order log says; empty when it is none. */
  public static Optional<OrderLogEntry> orderLogEntry(long index, ByteString bytes) {
    try {
      OrderLogEntry entry = OrderLogEntry.parseFrom(bytes);
      check(LogId.ORDER, index, entry.getFormat());
      return entry.getFormat() < 1 || !entry.getItemsList().stream().allMatch(EntryParser::possible)
          ? Optional.empty()
          : Optional.of(entry);
    } catch (InvalidProtocolBufferException e) {
      check(LogId.ORDER, index, formatOf(bytes));
      return Optional.empty();
    }
  }

  /** The chunks in an entry of a data shard; empty when it is none. */
  static Optional<List<Chunk>> chunks(LogId log, long index, ByteString bytes) {
    try {
      ShardEntry entry = ShardEntry.parseFrom(bytes);
      check(log, index, entry.getFormat());
      return entry.getFormat() < 1
              || !entry.getChunksList().stream().allMatch(EntryParser::possible)
          ? Optional.empty()
          : Optional.of(entry.getChunksList());
    } catch (InvalidProtocolBufferException e) {
      check(log, index, formatOf(bytes));
      return Optional.empty();
    }
  }

  /**
   * The schema changes that the first chunks of a change set hold.
   *
   * @throws CodecException when they hold none
   */
  public static List<SchemaPart> schema(List<Chunk> chunks) {
    String none = "cannot decode a schema change: its chunks hold none; find out who sent it";
    try {
      List<SchemaPart> parts =
          Record.parseFrom(ByteString.copyFrom(chunks.stream().map(Chunk::getRows).toList()))
              .getSchemaList();
      if (!parts.stream().allMatch(CreateText::onlyCreates)) {
        throw new CodecException(none);
      }
      return parts;
    } catch (InvalidProtocolBufferException e) {
      throw new CodecException(none, e);
    }
  }

  private static boolean possible(OrderItem item) {
    if (item.hasEpoch()) {
      return item.getEpoch().getOrigin() > 0;
    }
    int chunks = item.getRecord().getChunks();
    return chunks >= 0
        && chunks <= MOST_CHUNKS
        && Integer.compareUnsigned(item.getRecord().getSchemaChunks(), chunks) <= 0
        && item.getRecord().getSchemaList().stream().allMatch(CreateText::onlyCreates);
  }

  private static boolean possible(Chunk chunk) {
    int count = chunk.getCount();
    return count > 0 && count <= MOST_CHUNKS && chunk.getIndex() >= 0 && chunk.getIndex() < count;
  }

  private static void check(LogId log, long index, long format) {
    if (format > NEWEST) {
      throw new ProtocolViolation(
          "cannot read entry %d of the raft log of %s: it has format %d, this version reads up to %d; upgrade this node"
              .formatted(index, log, format, NEWEST));
    }
  }

  /** A newer format need not have the fields of this one, but has its number in the same place. */
  private static long formatOf(ByteString bytes) {
    try {
      List<Long> numbers =
          UnknownFieldSet.parseFrom(bytes)
              .getField(OrderLogEntry.FORMAT_FIELD_NUMBER)
              .getVarintList();
      return numbers.isEmpty() ? 0 : numbers.get(numbers.size() - 1);
    } catch (InvalidProtocolBufferException e) {
      return 0;
    }
  }
}
