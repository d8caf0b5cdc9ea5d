package dev.marmot.sqlite.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.WriterEntry;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class WriterWindowTest {
  private static final int KEYS = 30;

  @Test
  void rollBack_leavesTheWindowOfANodeThatNeverTried() {
    Random random = new Random(1);
    WriterWindow tried = new WriterWindow(20, List.of(), 0);
    WriterWindow plain = new WriterWindow(20, List.of(), 0);
    for (long position = 0; position < 2_000; position++) {
      tried.mark();
      for (int i = random.nextInt(8); i > 0; i--) {
        add(tried, entry(position + 8 - i, random));
        if (random.nextInt(3) == 0) {
          var unused = tried.lastWriter(random.nextInt(KEYS));
        }
      }
      assertThat(tried.rollBack()).isTrue();
      WriterEntry entry = entry(position, random);
      add(tried, entry);
      add(plain, entry);

      assertThat(tried.start()).isEqualTo(plain.start());
      for (int key = random.nextInt(10) == 0 ? 0 : KEYS; key < KEYS; key++) {
        assertThat(tried.lastWriter(key)).isSameAs(plain.lastWriter(key));
      }
    }
  }

  @Test
  void rollBack_ofManyKeys_isRefused() {
    WriterWindow window = new WriterWindow(100_000, List.of(), 0);
    window.mark();
    window.add(new WriterEntry(0, 0, 1, 1, LongStream.range(0, 10_000).toArray()));
    assertThat(window.lastWriter(1)).isNotNull();

    assertThat(window.rollBack()).isFalse();
  }

  private static WriterEntry entry(long position, Random random) {
    int origin = 1 + random.nextInt(3);
    return new WriterEntry(
        position, 0, origin, origin, random.longs(random.nextInt(6), 0, KEYS).toArray());
  }

  private static void add(WriterWindow window, WriterEntry entry) {
    window.add(entry);
    window.trim(entry.position());
  }
}
