package dev.marmot.sqlite.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.WriterEntry;
import dev.marmot.sqlite.WriterEntry.Sort;
import dev.marmot.sqlite.apply.install.InstallTransaction.Since;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class WriterLogTest {
  private static final int KEYS = 12;
  private static final List<Sort> WRITES = List.of(Sort.values()).subList(0, 7);

  private final List<WriterEntry> stored = new ArrayList<>();
  private ProtocolRules rules = new ProtocolRules(20, 200, 0, 0, Set.of());
  private long position = -1;
  private int reads;

  private void read(long from, long to, Consumer<WriterEntry> visitor) {
    reads++;
    stored.stream().filter(it -> it.position() >= from && it.position() < to).forEach(visitor);
  }

  private WriterLog open(long start) {
    return new WriterLog(
        rules, this::read, new ReplicaState(0, position, 1, 0, Map.of(), Map.of(), start));
  }

  /** One transaction with these entries. */
  private void commit(WriterLog log, List<WriterEntry> entries) {
    for (WriterEntry entry : entries) {
      log.add(entry);
      position = entry.position();
      log.trim(position);
    }
    stored.addAll(entries);
    stored.removeIf(it -> it.position() < log.start());
    log.committed();
  }

  private void write(WriterLog log, int origin, long from, long to) {
    long[] keys = LongStream.range(from, to).toArray();
    commit(log, List.of(new WriterEntry(position + 1, 0, origin, origin, keys)));
  }

  private void announce(WriterLog log, int origin, long watermark) {
    commit(log, List.of(WriterEntry.watermark(position + 1, origin, watermark)));
  }

  @Test
  void watermark_holdsTheStart_untilItMovesOrTheLimitIsPassed() {
    WriterLog log = open(0);
    announce(log, 2, -1);
    announce(log, 3, 0);
    for (long i = 0; i < 10; i++) {
      write(log, 1, 10 * i, 10 * i + 10);
    }
    assertThat(log.start()).isZero();

    announce(log, 2, position);
    assertThat(log.start()).isEqualTo(1);

    for (int i = 0; i < 10; i++) {
      write(log, 1, 100, 110);
    }
    assertThat(log.start()).as("200 keys").isEqualTo(1);
    write(log, 1, 100, 101);
    assertThat(log.start()).as("the watermark of node 2 is next").isEqualTo(12);
    assertThat(log.watermark(3)).isEqualTo(WriterEntry.NO_WATERMARK);
  }

  @Test
  void olderWriters_areReadOnlyForALaggingOrigin_andOnce() {
    rules = new ProtocolRules(1_000, 1_000_000, 0, 0, Set.of());
    WriterLog log = open(0);
    announce(log, 3, -1);
    for (long i = 0; i < 30; i++) {
      write(log, 1, 10_000 * i, 10_000 * i + 10_000);
    }
    announce(log, 2, position);
    reads = 0;

    assertThat(log.window().seenBy(2, position).lastWriter(5)).isNull();
    assertThat(reads).isZero();

    WriterWindow lagging = log.window().seenBy(3, position);
    assertThat(LongStream.range(0, 300_000).map(key -> positionOf(lagging, key) - key / 10_000))
        .containsOnly(1L);
    assertThat(lagging.lastWriter(300_000)).isNull();
    assertThat(reads).isOne();
  }

  private static long positionOf(WriterWindow window, long key) {
    WriterEntry writer = window.lastWriter(key);
    return writer == null ? -1 : writer.position();
  }

  /** The oracle scans the stored writers. */
  @ParameterizedTest
  @ValueSource(ints = {3, 20, 150})
  void randomWrites_rollBacksAndRestarts_changeNoAnswer(int window) {
    rules = new ProtocolRules(window, 8L * window, 0, 0, Set.of());
    Random random = new Random(window);
    WriterLog log = open(0);
    for (int step = 0; step < 1_500; step++) {
      log.mark();
      for (WriterEntry entry : entries(random)) {
        log.add(entry);
        log.trim(entry.position());
        if (random.nextInt(3) == 0) {
          var unused = log.window().seenBy(1, -1).lastWriter(random.nextInt(KEYS));
        }
      }
      assertThat(log.rollBack()).isTrue();
      WriterLog restarted = open(log.start());
      List<WriterEntry> entries = entries(random);
      for (WriterEntry entry : entries) {
        restarted.add(entry);
        restarted.trim(entry.position());
      }
      commit(log, entries);

      assertThat(List.of(log.start(), log.recentStart(), log.afterLastRow()))
          .isEqualTo(List.of(restarted.start(), restarted.recentStart(), restarted.afterLastRow()));
      if (random.nextInt(3) == 0) {
        check(log.window().seenBy(1 + random.nextInt(3), position - random.nextInt(60)), random);
      }
    }
  }

  private List<WriterEntry> entries(Random random) {
    List<WriterEntry> entries = new ArrayList<>();
    for (long at = position + 1, last = at + random.nextInt(4); at <= last; at++) {
      int origin = 1 + random.nextInt(3);
      Sort sort = random.nextBoolean() ? Sort.UPDATED_WHOLE : WRITES.get(random.nextInt(7));
      long[] keys = random.longs(random.nextInt(4), 0, KEYS).distinct().toArray();
      entries.add(
          random.nextInt(8 * origin * origin) == 0
              ? WriterEntry.watermark(at, origin, at - 1 - random.nextInt(3))
              : new WriterEntry(at, sort.in(0), origin, origin, keys));
    }
    return entries;
  }

  private void check(WriterWindow window, Random random) {
    for (long key = 0; key < KEYS; key++) {
      long hash = key;
      List<WriterEntry> writes =
          stored.stream()
              .filter(it -> it.position() >= window.start() && it.sort() != Sort.UNCHANGED)
              .filter(it -> LongStream.of(it.keyHashes()).anyMatch(one -> one == hash))
              .toList();
      assertThat(name(window.lastWriter(key))).isEqualTo(last(writes, _ -> true));
      assertThat(name(window.lastWriter(key, 1, 1)))
          .isEqualTo(last(writes, it -> !it.sort().isPatch() || it.origin() != 1));
      assertThat(name(window.unseenReplacer(key, -1, 4, 4)))
          .isEqualTo(last(writes, it -> it.sort().mayReplace()));
      long after = random.nextLong(window.start() - 1, position + 1);
      WriterWindow fresh = open(window.start()).window().seenBy(4, -1);
      assertThat(fresh.writtenAfter(key, after))
          .as("as in an installation")
          .isEqualTo(since(writes, after));
    }
  }

  private static Since since(List<WriterEntry> writes, long after) {
    Since since = Since.UNWRITTEN;
    for (int i = 0; i < writes.size(); i++) {
      Sort sort = writes.get(i).sort();
      boolean existed = i > 0 && writes.get(i - 1).sort().leavesRow();
      if (writes.get(i).position() > after && since != Since.UNKNOWN) {
        boolean update = sort.isPatch() || (sort == Sort.UPDATED_WHOLE && existed);
        since = update ? Since.UPDATED : Since.UNKNOWN;
      }
    }
    return since;
  }

  private static String last(List<WriterEntry> writes, Predicate<WriterEntry> wanted) {
    return name(writes.reversed().stream().filter(wanted).findFirst().orElse(null));
  }

  private static String name(@Nullable WriterEntry writer) {
    return writer == null
        ? "none"
        : writer.position() + " " + writer.origin() + " " + writer.sort();
  }
}
