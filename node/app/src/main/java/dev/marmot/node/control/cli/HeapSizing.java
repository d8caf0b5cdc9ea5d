package dev.marmot.node.control.cli;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.OperatingSystemMXBean;
import dev.marmot.raft.JobThread;
import java.lang.management.ManagementFactory;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.time.Duration;

/**
 * Makes the heap large when a load begins, and small again when it is over. The serial collector
 * sizes it only when it collects all of it. At rest that is never; and under load Java 25 first
 * moves rows through a tiny young generation until the old one is full. Confined to its thread.
 */
final class HeapSizing implements AutoCloseable {
  /** Without a collection for so long, the load is over. */
  private static final Duration REST = Duration.ofSeconds(30);

  /** So many collections in a row, each so soon after the one before, are a load. */
  private static final int MANY = 3;

  private static final Duration SOON = Duration.ofMillis(300);

  /** A heap that has grown by less since it was made small stays as it is. */
  private static final long WORTH_BYTES = 64 << 20;

  private static final int FREE_PERCENT_AT_REST = 10;
  private static final int FREE_PERCENT_UNDER_LOAD = 85;

  /** On a server with at most this much memory, the application needs it more than garbage does. */
  private static final long SMALL_SERVER_BYTES = 1L << 30;

  /** There, the old generation may gather so much garbage. */
  private static final long TIGHT_GARBAGE_BYTES = 32 << 20;

  private static final String LEAST_FREE = "MinHeapFreeRatio";
  private static final String MOST_FREE = "MaxHeapFreeRatio";

  private final Thread thread = JobThread.daemon("heap-sizing", this::run);
  private boolean tight;
  private boolean large;
  private long smallBytes;
  private long liveBytes;

  /** For a process that is nothing but a node. */
  void start() {
    thread.start();
  }

  private void run() {
    if (ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getTotalMemorySize()
        <= SMALL_SERVER_BYTES) {
      keepTight();
    }
    try {
      while (true) {
        round(REST);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // the node ends
    }
  }

  /** From now on, collects early instead of letting the heap grow. */
  void keepTight() {
    tight = true;
  }

  /** Waits for the next collection, or until the time of a rest is over. */
  void round(Duration rest) throws InterruptedException {
    Runtime java = Runtime.getRuntime();
    if (collectsWithin(rest)) {
      if (tight) {
        collectEarly(java);
      } else if (!large && collectsOften()) {
        resize(FREE_PERCENT_UNDER_LOAD);
        large = true;
      }
    } else if (large || java.totalMemory() > smallBytes + WORTH_BYTES) {
      resize(FREE_PERCENT_AT_REST);
      large = false;
      smallBytes = java.totalMemory();
    }
  }

  /** Java 25 would let the old generation grow to its limit first, whatever its options say. */
  private void collectEarly(Runtime java) {
    if (java.totalMemory() - java.freeMemory() > liveBytes + TIGHT_GARBAGE_BYTES) {
      resize(FREE_PERCENT_AT_REST);
      liveBytes = java.totalMemory() - java.freeMemory();
    }
  }

  private static boolean collectsOften() throws InterruptedException {
    int collections = 0;
    while (collections < MANY && collectsWithin(SOON)) {
      collections++;
    }
    return collections == MANY;
  }

  /** Java's beans tell it as well, but loading them would lengthen each start. */
  private static boolean collectsWithin(Duration time) throws InterruptedException {
    ReferenceQueue<Object> cleared = new ReferenceQueue<>();
    Reference<Object> bait = new WeakReference<>(new Object(), cleared);
    return bait.equals(cleared.remove(time.toMillis()));
  }

  private static void resize(int freePercent) {
    HotSpotDiagnosticMXBean java =
        ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
    String least = java.getVMOption(LEAST_FREE).getValue();
    String most = java.getVMOption(MOST_FREE).getValue();
    keepFree(java, Integer.toString(freePercent), Integer.toString(freePercent));
    try {
      System.gc();
    } finally {
      keepFree(java, least, most);
    }
  }

  /** Java refuses a least share that is larger than the largest, also for a moment. */
  private static void keepFree(HotSpotDiagnosticMXBean java, String least, String most) {
    java.setVMOption(LEAST_FREE, "0");
    java.setVMOption(MOST_FREE, most);
    java.setVMOption(LEAST_FREE, least);
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
