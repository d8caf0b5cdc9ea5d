package dev.marmot.node.upgrade;

import com.google.protobuf.ByteString;
import dev.marmot.node.replication.order.ChunkIndex;
import dev.marmot.node.replication.order.EntryParser;
import dev.marmot.proto.v1.Chunk;
import dev.marmot.proto.v1.OrderItem;
import dev.marmot.proto.v1.Record;
import dev.marmot.raft.LogId;
import dev.marmot.raft.LogPosition;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.sqlite.ChangeSetId;
import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.KnownRows;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.WriterEntry;
import dev.marmot.sqlite.file.codec.ChangeSetCodec;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the ordered rows at a file's position in the entries that it has applied, as far as the
 * stored logs still hold them. The writer window says which entries have written a key. Confined to
 * one thread.
 */
final class LoggedRows implements KnownRows {
  private final OrderedLogs logs;
  private final ReplicaState file;
  private final List<WriterEntry> newestFirst;
  private @Nullable ChunkIndex chunks;

  /** A row as it was sent, with the position up to which its origin had applied the log. */
  private record Write(RowImage row, long file, long base) {}

  LoggedRows(OrderedLogs logs, ReplicaState file, List<WriterEntry> window) {
    this.logs = logs;
    this.file = file;
    this.newestFirst =
        window.stream()
            .filter(entry -> entry.sort() != WriterEntry.Sort.UNCHANGED)
            .sorted(
                Comparator.comparingLong(WriterEntry::position)
                    .thenComparingInt(it -> it.slot() & 0xfffffff)
                    .reversed())
            .toList();
  }

  @Override
  public List<RowImage> find(List<RowImage> keys) {
    Map<Long, Deque<Write>> writes = new HashMap<>();
    keys.forEach(key -> writes.put(key.keyHash(), new ArrayDeque<>()));
    for (WriterEntry entry : newestFirst) {
      long[] wanted =
          LongStream.of(entry.keyHashes())
              .filter(key -> writes.containsKey(key) && needs(writes.get(key), entry.position()))
              .toArray();
      Map<Long, List<Write>> sent = wanted.length == 0 ? Map.of() : read(entry);
      for (long key : wanted) {
        List<Write> ofKey = sent.getOrDefault(key, List.of());
        Deque<Write> later = writes.get(key);
        if (later == null || ofKey.size() != 1) {
          writes.remove(key); // the entry is gone, or does not say which of its rows has counted
        } else {
          later.addFirst(ofKey.get(0));
        }
      }
    }
    return writes.values().stream()
        .filter(all -> !needs(all, file.windowStart() - 1) && !all.isEmpty())
        .map(LoggedRows::merged)
        .toList();
  }

  /** Whether a write at this position can still show in the row after these later ones. */
  private static boolean needs(@Nullable Deque<Write> later, long position) {
    return later == null
        || later.isEmpty()
        || (later.getFirst().row().edit().isPatch() && position > later.getLast().base());
  }

  /**
   * The last patch has the row as its origin saw it, with that origin's increments. The writes that
   * it had not seen are applied to that row.
   */
  private static RowImage merged(Deque<Write> writes) {
    Write last = writes.getLast();
    boolean onlyPatches = writes.getFirst().row().edit().isPatch();
    RowImage row = last.row().content();
    for (Write write : writes) {
      RowImage sent = write.row();
      if (onlyPatches && write.file() == last.file()) {
        Set<Integer> counters =
            sent.edit().former().stream()
                .filter(Edit.Former::counter)
                .map(Edit.Former::column)
                .collect(Collectors.toSet());
        sent = RowPatches.part(sent, column -> !counters.contains(column));
      }
      row = RowPatches.apply(row, sent);
    }
    return row;
  }

  /** By key hash, the rows that an entry has from one file. */
  private Map<Long, List<Write>> read(WriterEntry writer) {
    Map<Long, List<Write>> sent = new HashMap<>();
    if (logs.read(LogId.ORDER, writer.position()) instanceof OrderedLogs.Entry entry) {
      List<Record> records =
          EntryParser.orderLogEntry(writer.position(), entry.bytes()).stream()
              .flatMap(parsed -> parsed.getItemsList().stream())
              .map(OrderItem::getRecord)
              .filter(record -> record.getFile() == writer.file())
              .distinct()
              .toList();
      for (Record record : records) {
        for (RowImage row : rows(record)) {
          sent.computeIfAbsent(row.keyHash(), key -> new ArrayList<>(1))
              .add(new Write(row, record.getFile(), record.getBase()));
        }
      }
    }
    return sent;
  }

  /** None if a chunk is gone. */
  private List<RowImage> rows(Record record) {
    if (record.getChunks() == 0) {
      return record.getInlineRows().isEmpty()
          ? List.of()
          : ChangeSetCodec.decode(record.getInlineRows().toByteArray());
    }
    ChangeSetId id = ChangeSetId.of(record.getId());
    List<Chunk> pieces = chunks().read(logs, id, record.getChunks()).orElse(List.of());
    List<RowImage> rows = new ArrayList<>();
    ByteString frame = ByteString.EMPTY;
    for (int i = record.getSchemaChunks(); i < pieces.size(); i++) {
      frame = frame.concat(pieces.get(i).getRows());
      if (!pieces.get(i).getContinues()) {
        rows.addAll(ChangeSetCodec.decode(frame.toByteArray()));
        frame = ByteString.EMPTY;
      }
    }
    return rows;
  }

  /** Small change sets are in the order log itself, so the shards are read only on demand. */
  private ChunkIndex chunks() {
    if (chunks == null) {
      ReplicaState nothingApplied = new ReplicaState(0, -1, 0, 0, Map.of(), Map.of(), 0);
      chunks = new ChunkIndex(() -> nothingApplied, ProtocolRules.ALL);
      for (int shard = 1; shard <= logs.allShards(); shard++) {
        index(chunks, LogId.shard(shard));
      }
    }
    return chunks;
  }

  private void index(ChunkIndex chunks, LogId shard) {
    long first = logs.committed(shard) + 1;
    while (first > 0 && !(logs.read(shard, first - 1) instanceof OrderedLogs.Unavailable)) {
      first--;
    }
    for (long index = first; index <= logs.committed(shard); index++) {
      if (logs.read(shard, index) instanceof OrderedLogs.Entry entry) {
        chunks.committed(shard, new LogPosition(entry.term(), index), entry.bytes());
      }
    }
  }
}
