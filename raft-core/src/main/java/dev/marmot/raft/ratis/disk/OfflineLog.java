package dev.marmot.raft.ratis.disk;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.shaded.ratis.proto.RaftProtos.LogEntryProto;
import dev.marmot.shaded.ratis.proto.RaftProtos.RaftConfigurationProto;
import dev.marmot.shaded.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import dev.marmot.shaded.ratis.server.raftlog.segmented.LogSegment;
import dev.marmot.shaded.ratis.server.raftlog.segmented.LogSegmentPath;
import dev.marmot.shaded.ratis.server.raftlog.segmented.SegmentedRaftLogFormat;
import dev.marmot.shaded.ratis.util.SizeInBytes;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** A raft log on disk that nobody has open: all of its entries, committed or not. Confined. */
final class OfflineLog {
  private static final int CHECKSUM_BYTES = 4;

  private final Path group;

  OfflineLog(Path group) {
    this.group = group;
  }

  /** Receives the entries that somebody proposed. */
  interface Reader {
    void entry(long term, long index, ByteString bytes);
  }

  /** Everything that was proposed, in index order. */
  void read(Reader reader) throws IOException {
    for (LogSegmentPath segment : segments()) {
      read(
          segment,
          entry ->
              proposed(entry).ifPresent(it -> reader.entry(entry.getTerm(), entry.getIndex(), it)));
    }
  }

  /** By index, the entries of the segment in which this one belongs. */
  Map<Long, OrderedLogs.Read> segmentOf(long index) throws IOException {
    Map<Long, OrderedLogs.Read> entries = new HashMap<>();
    long earlier = LogFiles.segments(group).stream().filter(it -> it.start() <= index).count();
    if (earlier > 0) {
      read(
          segments().get((int) earlier - 1),
          entry ->
              entries.put(
                  entry.getIndex(),
                  proposed(entry)
                      .<OrderedLogs.Read>map(it -> new OrderedLogs.Entry(entry.getTerm(), it))
                      .orElse(new OrderedLogs.RaftOwn())));
    }
    return entries;
  }

  private static Optional<ByteString> proposed(LogEntryProto entry) {
    return Optional.of(entry)
        .filter(LogEntryProto::hasStateMachineLogEntry)
        .map(EntryBytes::of)
        .filter(bytes -> !bytes.equals(EntryBytes.NUDGE));
  }

  /**
   * Where a log ends.
   *
   * @param term of the last entry; 0 when there is none
   * @param last index of the last entry; -1 when there is none
   */
  record End(long term, long last) {
    static final End NONE = new End(0, -1);
  }

  /** Reads the newest segment that has entries. */
  End end() throws IOException {
    List<LogSegmentPath> segments = segments();
    End[] end = {End.NONE};
    for (int i = segments.size() - 1; i >= 0 && end[0].last() < 0; i--) {
      read(segments.get(i), entry -> end[0] = new End(entry.getTerm(), entry.getIndex()));
    }
    return end[0];
  }

  /** The newest members that the log names, committed or not; empty when it names none. */
  Optional<RaftConfigurationProto> members() throws IOException {
    List<LogSegmentPath> segments = segments();
    List<RaftConfigurationProto> named = new ArrayList<>();
    for (int i = segments.size() - 1; i >= 0 && named.isEmpty(); i--) {
      read(
          segments.get(i),
          entry -> {
            if (entry.hasConfigurationEntry()) {
              named.add(entry.getConfigurationEntry());
            }
          });
    }
    return named.isEmpty() ? Optional.empty() : Optional.of(named.get(named.size() - 1));
  }

  /** Takes away what is behind an index. May be repeated after it broke off. */
  void cutBehind(long last) throws IOException {
    List<LogSegmentPath> segments = segments();
    for (int i = segments.size() - 1; i >= 0; i--) {
      Path file = segments.get(i).getPath();
      long[] kept = {-1, -1, SegmentedRaftLogFormat.getHeaderLength()};
      boolean[] more = {false};
      read(
          segments.get(i),
          entry -> {
            if (entry.getIndex() > last) {
              more[0] = true;
              return;
            }
            kept[0] = kept[0] < 0 ? entry.getIndex() : kept[0];
            kept[1] = entry.getIndex();
            kept[2] += bytes(entry);
          });
      if (kept[0] < 0) {
        Files.delete(file);
      } else if (more[0]) {
        shorten(file, kept[2], "log_" + kept[0] + "-" + kept[1]);
      }
    }
  }

  /**
   * Takes away all entries if there is a gap between the last one and an index. Ratis (3.3.0) keeps
   * the open segment then, and can never append to it. A segment that cannot be read to its end
   * stays. May be repeated after it broke off.
   */
  void dropIfBehind(long index) throws IOException {
    List<LogSegmentPath> segments = segments();
    if (segments.isEmpty()) {
      return;
    }
    LogSegmentPath newest = segments.get(segments.size() - 1);
    long[] next = {LogFiles.segments(group).get(segments.size() - 1).start()};
    long[] read = {SegmentedRaftLogFormat.getHeaderLength()};
    if (next[0] >= index) {
      return;
    }
    read(
        newest,
        entry -> {
          next[0] = entry.getIndex() + 1;
          read[0] += bytes(entry);
        });
    if (next[0] < index && read[0] == Files.size(newest.getPath())) {
      for (LogSegmentPath segment : segments) {
        Files.delete(segment.getPath());
      }
    }
  }

  private static int bytes(LogEntryProto entry) {
    int size = entry.getSerializedSize();
    return size + CodedOutputStream.computeUInt32SizeNoTag(size) + CHECKSUM_BYTES;
  }

  private static void shorten(Path file, long bytes, String name) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.truncate(bytes).force(true);
    }
    Files.move(file, file.resolveSibling(name), StandardCopyOption.ATOMIC_MOVE);
  }

  private List<LogSegmentPath> segments() throws IOException {
    List<LogSegmentPath> segments = new ArrayList<>();
    try (Stream<Path> files = Files.list(group.resolve("current"))) {
      for (Path file : (Iterable<Path>) files::iterator) {
        LogSegmentPath segment = LogSegmentPath.matchLogSegment(file);
        if (segment != null) {
          segments.add(segment);
        }
      }
    } catch (NoSuchFileException e) {
      return new ArrayList<>(); // Ratis had not begun it
    }
    segments.sort(Comparator.comparing(LogSegmentPath::getStartEnd));
    return segments;
  }

  private static void read(LogSegmentPath segment, Consumer<LogEntryProto> entries)
      throws IOException {
    var unused =
        LogSegment.readSegmentFile(
            segment.getPath().toFile(),
            segment.getStartEnd(),
            SizeInBytes.valueOf(EntryBytes.MAX_MESSAGE),
            CorruptionPolicy.WARN_AND_RETURN,
            null,
            entries);
  }
}
