package dev.marmot.sqlite;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class KeyHashMapTest {
  @ParameterizedTest
  @ValueSource(ints = {8, 15, 100, 5_000})
  void behavesAsAMap(int keys) {
    SplittableRandom random = new SplittableRandom(keys);
    long[] hashes = random.longs(keys).toArray();
    hashes[0] = 0;
    KeyHashMap<Integer> map = new KeyHashMap<>();
    Map<Long, Integer> model = new HashMap<>();
    for (int step = 0; step < 50_000; step++) {
      long hash = hashes[random.nextInt(keys)];
      assertThat(map.get(hash)).isEqualTo(model.get(hash));
      int value = random.nextInt(2);
      if (random.nextBoolean()) {
        map.put(hash, value);
        model.put(hash, value);
      } else {
        map.remove(hash, value);
        model.remove(hash, value);
      }
    }
  }
}
