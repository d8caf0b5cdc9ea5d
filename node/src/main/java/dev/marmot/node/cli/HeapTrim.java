package dev.marmot.node.cli;

import com.sun.management.HotSpotDiagnosticMXBean;
import dev.marmot.raft.JobThread;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.concurrent.ScheduledExecutorService;

/**
 * Gives the memory back that a load has needed. The serial collector does so only when it collects
 * the whole heap, and at rest that is never. Confined to its thread.
 */
final class HeapTrim implements AutoCloseable {
  private static final Duration EVERY = Duration.ofSeconds(30);

  /** A heap that has grown by less since it was trimmed stays as it is. */
  private static final long WORTH_BYTES = 64 << 20;

  private static final String MOST_FREE = "MaxHeapFreeRatio";

  private final ScheduledExecutorService thread = JobThread.open("heap-trim");
  private long collections;
  private long trimmedTo;

  /** For a process that is nothing but a node. */
  void start() {
    JobThread.repeat(thread, "giving memory back", EVERY, EVERY, this::look);
  }

  /** One round. */
  void look() {
    long before = collections;
    collections =
        ManagementFactory.getGarbageCollectorMXBeans().stream()
            .mapToLong(GarbageCollectorMXBean::getCollectionCount)
            .sum();
    Runtime java = Runtime.getRuntime();
    if (collections == before && java.totalMemory() > trimmedTo + WORTH_BYTES) {
      collect();
      trimmedTo = java.totalMemory();
    }
  }

  /** Java would keep up to 70 % of the heap free: good under load, but not now. */
  private static void collect() {
    HotSpotDiagnosticMXBean java =
        ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    String usual = java.getVMOption(MOST_FREE).getValue();
    java.setVMOption(MOST_FREE, java.getVMOption("MinHeapFreeRatio").getValue());
    try {
      System.gc();
    } finally {
      java.setVMOption(MOST_FREE, usual);
    }
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
