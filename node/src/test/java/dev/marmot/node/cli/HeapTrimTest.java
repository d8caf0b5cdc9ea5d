package dev.marmot.node.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class HeapTrimTest {
  @Test
  void withTheLaunchersOptions_theHeapShrinks_onceNothingWasCollectedForARound() throws Exception {
    Matcher options =
        Pattern.compile("default_java_opts='(.*)'")
            .matcher(Files.readString(Path.of("../scripts/marmot")));
    assertThat(options.find()).isTrue();
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of(options.group(1).split(" ", -1)));
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), Load.class.getName()));
    Process java =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();

    List<Integer> mebibytes =
        new String(java.getInputStream().readAllBytes(), UTF_8)
            .lines()
            .map(Integer::valueOf)
            .toList();

    assertThat(java.waitFor()).isZero();
    assertThat(mebibytes.get(0)).as("right after the load").isGreaterThan(100);
    assertThat(mebibytes.get(1)).as("a round later").isLessThan(32);
  }

  /** Needs much memory for a moment, and prints the size of its heap after each of two rounds. */
  static final class Load {
    private Load() {}

    public static void main(String[] arguments) {
      try (HeapTrim trim = new HeapTrim()) {
        var unused = Stream.generate(() -> new byte[1 << 16]).limit(1_600).toList().size();
        for (int round = 0; round < 2; round++) {
          trim.look();
          System.out.println(Runtime.getRuntime().totalMemory() >> 20);
        }
      }
    }
  }
}
