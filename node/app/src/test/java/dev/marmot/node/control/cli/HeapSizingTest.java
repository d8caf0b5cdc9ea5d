package dev.marmot.node.control.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.raft.JobThread;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class HeapSizingTest {
  @Test
  void withTheLaunchersOptions_theHeapGrowsWithALoad_andShrinksAfterIt() throws Exception {
    List<Integer> mebibytes = heapSizes(Load.class);

    assertThat(mebibytes.get(0)).as("before the load").isLessThan(48);
    assertThat(mebibytes.get(1)).as("under load").isGreaterThan(100);
    assertThat(mebibytes.get(2)).as("after a rest").isLessThan(32);
  }

  @Test
  void onASmallServer_oldGarbageIsCollectedEarly() throws Exception {
    List<Integer> mebibytes = heapSizes(OldGarbage.class);

    assertThat(mebibytes.get(0)).as("with the garbage").isGreaterThan(80);
    assertThat(mebibytes.get(1)).as("after the next collection").isLessThan(48);
  }

  private static List<Integer> heapSizes(Class<?> program) throws Exception {
    Matcher options =
        Pattern.compile("default_java_opts='(.*)'")
            .matcher(Files.readString(Path.of("../scripts/marmot")));
    assertThat(options.find()).isTrue();
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of(options.group(1).split(" ", -1)));
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), program.getName()));
    Process java =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();

    List<Integer> mebibytes =
        new String(java.getInputStream().readAllBytes(), UTF_8)
            .lines()
            .map(Integer::valueOf)
            .toList();

    assertThat(java.waitFor()).isZero();
    return mebibytes;
  }

  /** Drops what it has kept for long, and prints the sizes of its heap. */
  static final class OldGarbage {
    private OldGarbage() {}

    public static void main(String[] arguments) throws InterruptedException {
      byte[][] kept = new byte[1300][];
      Arrays.setAll(kept, each -> new byte[1 << 16]);
      System.gc();
      Arrays.fill(kept, null);
      System.out.println(Load.mebibytes());
      Thread load = JobThread.daemon("load", Load::makeGarbage);
      try (HeapSizing heap = new HeapSizing()) {
        heap.keepTight();
        load.start();
        heap.round(Load.LIMIT);
        System.out.println(Load.mebibytes());
      }
    }
  }

  /** Makes garbage that alone would not let the heap grow, and prints the sizes of its heap. */
  static final class Load {
    private static final Duration LIMIT = Duration.ofSeconds(30);
    private static final byte[][] kept = new byte[200][];

    private Load() {}

    public static void main(String[] arguments) throws InterruptedException {
      Arrays.setAll(kept, each -> new byte[1 << 16]);
      System.out.println(mebibytes());
      Thread load = JobThread.daemon("load", Load::makeGarbage);
      try (HeapSizing heap = new HeapSizing()) {
        load.start();
        long begin = System.nanoTime();
        while (mebibytes() <= 100 && System.nanoTime() - begin < LIMIT.toNanos()) {
          heap.round(LIMIT);
        }
        heap.round(LIMIT); // it stays large while the load lasts
        System.out.println(mebibytes());
        load.interrupt();
        load.join();
        Arrays.fill(kept, null);
        heap.round(Duration.ofMillis(100));
        System.out.println(mebibytes());
      }
    }

    private static void makeGarbage() {
      while (!Thread.interrupted()) {
        kept[0] = new byte[1 << 16];
      }
    }

    private static long mebibytes() {
      return Runtime.getRuntime().totalMemory() >> 20;
    }
  }
}
