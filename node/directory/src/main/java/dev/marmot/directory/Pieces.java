package dev.marmot.directory;

import com.github.luben.zstd.Zstd;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.UnsafeByteOperations;
import dev.marmot.proto.v1.Cut;
import dev.marmot.proto.v1.CutPiece;
import dev.marmot.proto.v1.FileChange;
import dev.marmot.proto.v1.OrderItem;
import dev.marmot.proto.v1.OrderLogEntry;
import dev.marmot.raft.LogId;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.raft.PeerIdentity;
import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Reads the pieces of cuts from this node's Raft logs. */
final class Pieces {
  private static final int MOST_BYTES = 1 << 20;
  private static final int CACHED = 64;
  private static final int SMALL_BYTES = 8 << 10;

  private final OrderedLogs logs;
  private final Map<Manifest.Source, Map<ByteString, ByteString>> cache = new LinkedHashMap<>();

  Pieces(OrderedLogs logs) {
    this.logs = logs;
  }

  static ByteString pack(CutPiece piece) {
    return UnsafeByteOperations.unsafeWrap(Zstd.compress(piece.toByteArray(), 1));
  }

  static CutPiece unpack(ByteString packed) throws IOException {
    byte[] frame = packed.toByteArray();
    long size = Zstd.getFrameContentSize(frame);
    if (size < 0 || size > MOST_BYTES) {
      throw new IOException("a piece of a cut is damaged; replace this node");
    }
    CodedInputStream in =
        UnsafeByteOperations.unsafeWrap(Zstd.decompress(frame, (int) size)).newCodedInput();
    in.enableAliasing(true);
    return CutPiece.parseFrom(in);
  }

  /** What a place of the order log holds; an empty item for Raft's own entries. */
  static OrderItem itemOf(OrderedLogs.Read read) throws IOException {
    return read instanceof OrderedLogs.Entry entry
        ? itemOf(entry.bytes())
        : OrderItem.getDefaultInstance();
  }

  static OrderItem itemOf(ByteString entry) throws IOException {
    OrderLogEntry parsed = OrderLogEntry.parseFrom(entry);
    if (parsed.getFormat() > PeerIdentity.FORMAT) {
      throw new IOException("the order log has an entry of a newer version; upgrade this node");
    }
    return parsed.getItemsList().stream().findFirst().orElse(OrderItem.getDefaultInstance());
  }

  /** Whether an entry of the order log is a cut of a few blocks. */
  static boolean isSmallCut(ByteString entry) {
    try {
      return entry.size() <= SMALL_BYTES && !itemOf(entry).getCut().getInlinePiece().isEmpty();
    } catch (IOException e) {
      return false; // its reader reports that
    }
  }

  /** Where the pieces of a cut at this position are, in their order. */
  static List<Manifest.Source> of(Cut cut, long position) {
    return cut.getPiecesCount() == 0
        ? List.of(new Manifest.Source(LogId.ORDER.number(), position))
        : cut.getPiecesList().stream()
            .map(place -> new Manifest.Source(place.getShard(), place.getIndex()))
            .toList();
  }

  boolean hasArrived(Manifest.Source source) {
    return source.log() <= logs.allShards()
        && logs.committed(new LogId(source.log())) >= source.index();
  }

  boolean isCompacted(Manifest.Source source) {
    return source.index() < logs.floor(new LogId(source.log())).index();
  }

  /** Empty while the log cannot be read there. */
  Optional<CutPiece> read(Manifest.Source source) throws IOException {
    Optional<ByteString> packed = packed(source);
    return packed.isEmpty() ? Optional.empty() : Optional.of(unpack(packed.get()));
  }

  /** The same, as the log has it. */
  Optional<ByteString> packed(Manifest.Source source) throws IOException {
    LogId log = new LogId(source.log());
    if (!(logs.read(log, source.index()) instanceof OrderedLogs.Entry entry)) {
      return Optional.empty();
    }
    return Optional.of(
        log.isOrderLog()
            ? OrderLogEntry.parseFrom(entry.bytes()).getItems(0).getCut().getInlinePiece()
            : entry.bytes());
  }

  /** Empty while the log cannot be read there. */
  Optional<ByteString> block(Manifest.Source source, ByteString hash) throws IOException {
    if (!cache.containsKey(source)) {
      Optional<CutPiece> piece = read(source);
      if (piece.isEmpty()) {
        return Optional.empty();
      }
      if (cache.size() >= CACHED) {
        cache.remove(cache.keySet().iterator().next());
      }
      keep(source, piece.get());
    }
    return Optional.ofNullable(cache.getOrDefault(source, Map.of()).get(hash));
  }

  /** Saves {@link #block} from reading a piece that was just applied again, if there is room. */
  void keep(Manifest.Source source, CutPiece piece) {
    if (cache.size() < CACHED) {
      Map<ByteString, ByteString> blocks = new HashMap<>();
      for (FileChange change : piece.getChangesList()) {
        change
            .getBlocksList()
            .forEach(one -> blocks.put(FileBlocks.hash(one.getData()), one.getData()));
      }
      cache.put(source, blocks);
    }
  }

  /** Frees the memory, once no block is missing. */
  void forget() {
    cache.clear();
  }
}
