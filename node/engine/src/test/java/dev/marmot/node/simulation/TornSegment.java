package dev.marmot.node.simulation;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import dev.marmot.node.simulation.RaftMessage.Entry;
import dev.marmot.raft.ratis.disk.TornTail;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.zip.CRC32C;

/**
 * The end of a raft log as bytes of the file that Ratis was writing: a power loss leaves what disks
 * leave, and the production code says what is cut off. Confined to the simulation's thread.
 */
final class TornSegment {
  private static final int SECTOR = 512;
  private static final byte[] HEADER = "RaftLog1".getBytes(StandardCharsets.US_ASCII);

  /** Some entries fill several sectors. */
  private static final int MOST_MORE = 1_500;

  private final byte[] written;

  /** Where each entry ends; the first element is the end of the header. */
  private final int[] ends;

  /**
   * What the next start finds.
   *
   * @param torn whether the rest of a write is cut off behind them
   * @param damaged whether it looks as if something was lost that had been synced: then the log is
   *     not opened
   */
  record Left(boolean torn, boolean damaged) {}

  TornSegment(List<Entry> entries, long firstIndex, RandomGenerator luck) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.writeBytes(HEADER);
    ends = new int[entries.size() + 1];
    ends[0] = out.size();
    for (int i = 0; i < entries.size(); i++) {
      byte[] entry = bytes(entries.get(i), firstIndex + i, luck);
      CRC32C checksum = new CRC32C();
      checksum.update(entry, 0, entry.length);
      out.writeBytes(entry);
      out.writeBytes(ByteBuffer.allocate(4).putInt((int) checksum.getValue()).array());
      ends[i + 1] = out.size();
    }
    written = out.toByteArray();
  }

  /** As Ratis writes it: its length, its term, its index, and what it carries. */
  private static byte[] bytes(Entry entry, long index, RandomGenerator luck) {
    byte[] more = new byte[luck.nextBoolean() ? luck.nextInt(MOST_MORE) : 0];
    luck.nextBytes(more);
    ByteString content = entry.bytes() == null ? ByteString.EMPTY : entry.bytes();
    ByteArrayOutputStream message = new ByteArrayOutputStream();
    ByteArrayOutputStream whole = new ByteArrayOutputStream();
    try {
      CodedOutputStream out = CodedOutputStream.newInstance(message);
      out.writeUInt64(1, entry.term());
      out.writeUInt64(2, index);
      out.writeBytes(3, content.concat(ByteString.copyFrom(more)));
      out.flush();
      CodedOutputStream length = CodedOutputStream.newInstance(whole);
      length.writeUInt32NoTag(message.size());
      length.flush();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    whole.writeBytes(message.toByteArray());
    return whole.toByteArray();
  }

  /**
   * Tears it.
   *
   * @param whole so many entries arrived on the disk; the next one did not, or not all of it
   */
  Left tear(int whole, RandomGenerator luck) {
    int good = ends[whole];
    byte[] disk = Arrays.copyOf(written, good);
    if (whole < ends.length - 1) {
      disk = rest(whole, luck);
    }
    int end = TornTail.end(disk);
    Violation.check(end >= good, "%d bytes of a log are cut off that had arrived", good - end);
    boolean zeros = true;
    for (int at = good; at < end; at++) {
      zeros &= disk[at] == 0;
    }
    return new Left(end < disk.length, !zeros);
  }

  /** Sector by sector; those that did not arrive are zeros, as the space was filled before. */
  private byte[] rest(int whole, RandomGenerator luck) {
    int good = ends[whole];
    int next = ends[whole + 1];
    byte[] disk = Arrays.copyOf(written, written.length + luck.nextInt(2 * SECTOR));
    boolean inOrder = luck.nextBoolean();
    int lastOfNext = Math.max(good, (next - 1) / SECTOR * SECTOR);
    boolean lacks = false;
    for (int from = good; from < written.length; from = sectorEnd(from)) {
      boolean lost = luck.nextInt(3) == 0 || (lacks && inOrder) || (!lacks && from == lastOfNext);
      if (lost) {
        Arrays.fill(disk, from, Math.min(sectorEnd(from), disk.length), (byte) 0);
        lacks = true;
      }
    }
    // The length of the file may be an older one, too.
    return luck.nextInt(3) == 0 ? Arrays.copyOf(disk, luck.nextInt(good, disk.length + 1)) : disk;
  }

  private static int sectorEnd(int at) {
    return (at / SECTOR + 1) * SECTOR;
  }
}
