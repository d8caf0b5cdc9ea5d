package dev.marmot.raft.ratis.disk;

import com.google.protobuf.ByteString;
import dev.marmot.raft.Floor;
import dev.marmot.raft.LogId;
import dev.marmot.raft.LogPosition;
import dev.marmot.raft.OrderedLogs;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the Raft logs of a node that has not started. All stored entries pass for committed, so the
 * caller must know which ones are. Keeps one segment of each log in memory. Confined to one thread.
 */
public final class StoredLogs implements OrderedLogs, AutoCloseable {
  private static final Logger logger = LoggerFactory.getLogger(StoredLogs.class);

  private final RaftDirectory directory;
  private final Map<LogId, Stored> logs = new HashMap<>();
  private final Map<LogId, Map<Long, Read>> segments = new HashMap<>();

  private record Stored(OfflineLog log, Floor floor, long last) {}

  private StoredLogs(RaftDirectory directory) throws IOException {
    this.directory = directory;
    for (LogId id : directory.logs()) {
      directory.mend(id);
      OfflineLog log = new OfflineLog(directory.group(id));
      Floor floor = CopyFloor.read(directory.group(id)).map(CopyStart::floor).orElse(Floor.NONE);
      logs.put(id, new Stored(log, floor, log.end().last()));
    }
  }

  /** Locks the directory until {@link #close}, and syncs what a killed process has written. */
  public static StoredLogs open(Path raftLogs, String cluster) throws IOException {
    RaftDirectory directory = RaftDirectory.open(raftLogs, new RaftNames(cluster));
    try {
      return new StoredLogs(directory);
    } catch (IOException | RuntimeException e) {
      directory.close();
      throw e;
    }
  }

  @Override
  public int shards() {
    return allShards();
  }

  @Override
  public int allShards() {
    return logs.keySet().stream().mapToInt(LogId::number).max().orElse(0);
  }

  @Override
  public Read read(LogId log, long index) {
    Stored stored = logs.get(log);
    Map<Long, Read> segment = segments.getOrDefault(log, Map.of());
    if (stored != null && !segment.containsKey(index)) {
      try {
        segment = stored.log().segmentOf(index);
      } catch (IOException e) {
        logger
            .atWarn()
            .addKeyValue("index", index)
            .setCause(e)
            .log("cannot read a stored Raft log");
        return new Unavailable(String.valueOf(e.getMessage()));
      }
      segments.put(log, segment);
    }
    return segment.getOrDefault(index, new Unavailable("it is not stored"));
  }

  @Override
  public long committed(LogId log) {
    Stored stored = logs.get(log);
    return stored == null ? LogPosition.NONE.index() : stored.last();
  }

  @Override
  public Floor floor(LogId log) {
    Stored stored = logs.get(log);
    return stored == null ? Floor.NONE : stored.floor();
  }

  @Override
  public CompletionStage<LogPosition> propose(LogId log, ByteString entry) {
    throw new UnsupportedOperationException("stored logs are read-only");
  }

  @Override
  public void raiseFloor(LogId log, Floor floor) {
    throw new UnsupportedOperationException("stored logs are read-only");
  }

  @Override
  public void close() throws IOException {
    directory.close();
  }
}
