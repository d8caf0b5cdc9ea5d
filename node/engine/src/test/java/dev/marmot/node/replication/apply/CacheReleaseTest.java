package dev.marmot.node.replication.apply;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class CacheReleaseTest {
  @Test
  void idle_releasesAfterAPeriodWithoutLoad() {
    AtomicInteger releases = new AtomicInteger();
    CacheRelease cache = new CacheRelease(releases::incrementAndGet);
    long begin = System.nanoTime();

    cache.held(TimeUnit.SECONDS.toNanos(3));
    cache.idle(begin + TimeUnit.SECONDS.toNanos(11));
    cache.held(TimeUnit.MILLISECONDS.toNanos(3));
    cache.idle(begin + TimeUnit.SECONDS.toNanos(12));
    assertThat(releases).hasValue(0);

    cache.idle(begin + TimeUnit.SECONDS.toNanos(22));
    assertThat(releases).hasValue(1);
  }
}
