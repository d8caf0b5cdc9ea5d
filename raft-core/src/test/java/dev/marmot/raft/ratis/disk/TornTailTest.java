package dev.marmot.raft.ratis.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.raft.ratis.CraftedLog;
import dev.marmot.shaded.ratis.proto.RaftProtos.LogEntryProto;
import dev.marmot.shaded.ratis.server.RaftServerConfigKeys.Log.CorruptionPolicy;
import dev.marmot.shaded.ratis.server.raftlog.segmented.LogSegment;
import dev.marmot.shaded.ratis.server.raftlog.segmented.LogSegmentPath;
import dev.marmot.shaded.ratis.util.SizeInBytes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a power loss leaves of a segment that Ratis was writing. */
final class TornTailTest {
  @TempDir Path group;
  private Path file;
  private byte[] whole;

  /** Where each entry begins; the last element is the end of the last one. */
  private final List<Integer> starts = new ArrayList<>();

  @BeforeEach
  void write() throws IOException {
    file = Files.createDirectories(group.resolve("current")).resolve("log_inprogress_0");
    Random random = new Random(7);
    List<LogEntryProto> entries = new ArrayList<>();
    int at = 8;
    for (int size : new int[] {40, 3000, 20, 900, 2300, 700}) {
      byte[] data = new byte[size];
      random.nextBytes(data);
      LogEntryProto entry = CraftedLog.data(1, entries.size(), data);
      entries.add(entry);
      starts.add(at);
      int length = entry.getSerializedSize();
      at += length + (length < 128 ? 1 : 2) + 4;
    }
    starts.add(at);
    CraftedLog.segment(file, entries);
    whole = Files.readAllBytes(file);
  }

  /** Reads as Ratis does at its start: any damage is an exception. */
  private int entries() throws IOException {
    return entries(EntryBytes.MAX_MESSAGE);
  }

  private int entries(int largestEntry) throws IOException {
    return LogSegment.readSegmentFile(
        file.toFile(),
        LogSegmentPath.matchLogSegment(file).getStartEnd(),
        SizeInBytes.valueOf(largestEntry),
        CorruptionPolicy.EXCEPTION,
        null,
        entry -> {});
  }

  private static byte[] zeroed(byte[] bytes, int from, int to) {
    byte[] copy = bytes.clone();
    Arrays.fill(copy, from, to, (byte) 0);
    return copy;
  }

  @Test
  void brokenOffAtEveryByteOfTheLastTwoEntries_allBeforeStays_theRestGoes() throws IOException {
    int last = starts.size() - 1;
    for (int cut = starts.get(last - 2); cut < starts.get(last); cut++) {
      int good = cut < starts.get(last - 1) ? last - 2 : last - 1;
      // An entry whose checksum ends in zeros is whole without them.
      boolean isWhole = Arrays.equals(zeroed(whole, cut, starts.get(good + 1)), whole);
      byte[] torn = zeroed(whole, cut, whole.length);
      int end = TornTail.end(torn);
      if (cut == starts.get(good)) {
        assertThat(end).as("nothing was written of entry %d", good).isEqualTo(torn.length);
      } else {
        assertThat(end).as("cut at %d", cut).isEqualTo(isWhole ? torn.length : starts.get(good));
      }
      // A file that ends there is the same.
      byte[] shorter = Arrays.copyOf(whole, cut);
      assertThat(TornTail.end(shorter)).as("end at %d", cut).isEqualTo(starts.get(good));
    }
    Files.write(file, zeroed(whole, starts.get(last - 1) + 300, whole.length));
    TornTail.cut(group);
    assertThat(entries()).isEqualTo(last - 1);
    assertThat(Files.size(file)).isEqualTo((long) starts.get(last - 1));
  }

  @Test
  void entryWhoseChecksumEndsInZero_isWhole_andStays() throws IOException {
    byte[] bytes;
    int size = 0;
    do {
      Files.delete(file);
      CraftedLog.segment(file, List.of(CraftedLog.data(1, 0, new byte[++size])));
      bytes = Files.readAllBytes(file);
    } while (bytes[bytes.length - 1] != 0);
    Files.write(file, new byte[1000], StandardOpenOption.APPEND);

    TornTail.cut(group);

    assertThat(file).hasBinaryContent(bytes);
    assertThat(entries()).isEqualTo(1);
  }

  @Test
  void sectorsOfTheLastWriteThatAreMissing_areTorn() throws IOException {
    int start = starts.get(4);
    // The entry before them came with the same write or an earlier one, and is whole.
    byte[] head =
        zeroed(zeroed(whole, start, (start / 512 + 1) * 512), starts.get(5), whole.length);
    assertThat(TornTail.end(head)).isEqualTo(start);
    byte[] middle =
        zeroed(
            zeroed(whole, (start / 512 + 1) * 512, (start / 512 + 2) * 512),
            starts.get(5),
            whole.length);
    assertThat(TornTail.end(middle)).isEqualTo(start);
  }

  /** A node that was killed under load did not start again. */
  @Test
  void longRoomBehindALargeEntry_whichRatisCannotRead_isCut() throws IOException {
    int largestEntry = 512 << 10;
    Files.delete(file);
    CraftedLog.segment(file, List.of(CraftedLog.data(1, 0, new byte[300_000])));
    long written = Files.size(file);
    Files.write(file, new byte[600_000], StandardOpenOption.APPEND);
    assertThatThrownBy(() -> entries(largestEntry))
        .hasStackTraceContaining("Resetting to invalid mark");

    TornTail.cut(group);

    assertThat(entries(largestEntry)).isEqualTo(1);
    assertThat(Files.size(file)).isEqualTo(written);
  }

  @Test
  void damage_isNotCut() throws IOException {
    assertThat(TornTail.end(whole)).isEqualTo(whole.length);
    for (int at = starts.get(5) + 40; at < starts.get(6); at += 13) {
      byte[] flipped = whole.clone();
      flipped[at] ^= 0x10;
      assertThat(TornTail.end(flipped)).as("bit at %d", at).isEqualTo(whole.length);
    }
    // A lost sector with whole entries behind it was acknowledged, for all that can be known.
    int sector = (starts.get(1) / 512 + 2) * 512;
    assertThat(TornTail.end(zeroed(whole, sector, sector + 512))).isEqualTo(whole.length);
    // Closed segments are never cut.
    Path closed = file.resolveSibling("log_0-5");
    Files.delete(file);
    Files.write(closed, zeroed(whole, starts.get(5) + 300, whole.length));
    TornTail.cut(group);
    assertThat(Files.size(closed)).isEqualTo(whole.length);
  }
}
