package dev.marmot.sqlite.keys;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Every key has one owner, and everybody finds room. */
class KeyRunsTest {
  private static List<KeyRuns> members(int... numbers) {
    List<Integer> all = IntStream.of(numbers).boxed().toList();
    return all.stream().map(self -> KeyRuns.of(self, all).orElseThrow()).toList();
  }

  @Test
  @Tag("ci")
  void everyKey_hasOneOwnerAtMost() {
    for (List<KeyRuns> members :
        List.of(
            members(1, 2),
            members(1, 2, 3),
            members(3, 4, 9, 64),
            members(7, 100, 2_000_000_000))) {
      for (long key = 1; key < 200_000; key++) {
        long at = key;
        assertThat(members.stream().filter(member -> member.room(at) > 0).count())
            .as("owners of key %d", key)
            .isLessThanOrEqualTo(1);
      }
    }
  }

  @Test
  void next_isTheNearestOwnRun_andLongEnough() {
    SplittableRandom random = new SplittableRandom(7);
    for (KeyRuns member : members(1, 2, 3)) {
      for (int i = 0; i < 20_000; i++) {
        long key = 1 + random.nextLong(i % 2 == 0 ? 100_000 : KeyRuns.LAST / 2);
        long length = 1 + random.nextLong(KeyRuns.LONGEST);
        long next = member.next(key, length);
        assertThat(next).isGreaterThanOrEqualTo(key);
        assertThat(member.room(next)).isGreaterThanOrEqualTo(length);
        assertThat(member.room(next - 1)).as("a run begins there").isZero();
        assertThat(next - key).as("not far").isLessThan(2 * 4 * 14_848L);
      }
    }
  }

  @Test
  void firstKeys_areSmall() {
    List<KeyRuns> three = members(1, 2, 3);
    assertThat(three.get(0).next(1, 1)).isEqualTo(1);
    assertThat(three.get(1).next(1, 1)).isEqualTo(9);
    assertThat(three.get(2).next(1, 1)).isEqualTo(17);
  }

  @Test
  void whoIsAlone_ownsEverything() {
    assertThat(KeyRuns.of(1, List.of(1))).isEmpty();
    assertThat(KeyRuns.of(4, List.of(1, 2, 3))).as("not a member yet").isPresent();
  }

  /**
   * The figures of docs/concepts/keys.md: how fast keys grow when three nodes insert one row in
   * turns.
   */
  @Test
  void growth_whenNodesInsertInTurns() {
    List<KeyRuns> three = members(1, 2, 3);
    long key = 0;
    int inserts = 1_000_000;
    for (int i = 0; i < inserts; i++) {
      key = three.get(i % 3).next(key + 1, 1);
    }
    assertThat(key / (double) inserts).isBetween(30.0, 45.0);
  }
}
