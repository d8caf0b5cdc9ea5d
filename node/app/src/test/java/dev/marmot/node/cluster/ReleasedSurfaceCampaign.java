package dev.marmot.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.reference.SourceTree;
import dev.marmot.node.release.ReleaseProbe;
import dev.marmot.raft.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The jar still offers each command, option, configuration key, variable, route, JSON field, exit
 * code and metric that the probe found in a release.
 */
class ReleasedSurfaceCampaign {
  private static final String RELEASES = "node/app/src/test/resources/releases";
  private static Set<String> offered = Set.of();

  @BeforeAll
  static void probeTheJar(@TempDir Path directory) throws Exception {
    Path classes =
        Path.of(ReleaseProbe.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"));
    command.addAll(
        List.of(
            "-cp",
            Path.of("target", "marmot.jar").toAbsolutePath() + ":" + classes,
            ReleaseProbe.class.getName()));
    command.add(SourceTree.absolute(Path.of(RELEASES, "steps.txt")).toString());
    command.add(SourceTree.absolute(Path.of("scripts/marmot")).toString());
    command.add(directory.toString());
    FreePorts.next(18).forEach(port -> command.add(port.toString()));
    Path log = directory.resolve("probe.log");
    Process probe =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    if (!probe.waitFor(10, TimeUnit.MINUTES)) {
      probe.descendants().forEach(ProcessHandle::destroyForcibly);
      probe.destroyForcibly();
    }
    assertThat(probe.waitFor()).as("the probe said:%n%s", Files.readString(log)).isZero();
    offered = Set.copyOf(Files.readAllLines(directory.resolve("surface.txt")));
  }

  static List<Path> snapshots() {
    return SourceTree.files(path -> path.startsWith(RELEASES) && path.endsWith("/surface.txt"));
  }

  @ParameterizedTest
  @MethodSource("snapshots")
  void everythingThatAReleaseOffered_isOffered(Path snapshot) {
    List<String> released = new ArrayList<>(SourceTree.read(snapshot).lines().toList());
    Path superseded = snapshot.resolveSibling("superseded.txt");
    if (SourceTree.exists(superseded)) {
      released.removeAll(SourceTree.read(superseded).lines().toList());
    }

    assertThat(released).contains("command marmot status");
    assertThat(released.stream().filter(fact -> !offered.contains(fact)))
        .as("gone since %s", snapshot)
        .isEmpty();
  }

  /** Some metrics exist only with an option, which a step must then set. */
  @Test
  void everyDocumentedMetric_isProbed() {
    List<String> documented =
        Pattern.compile("(?m)^\\| `(marmot_\\w+)` \\| (\\w+) ")
            .matcher(SourceTree.read(Path.of("docs/reference/metrics.md")))
            .results()
            .map(row -> "metric " + row.group(1) + " is a " + row.group(2))
            .toList();

    assertThat(documented).isNotEmpty().filteredOn(fact -> !offered.contains(fact)).isEmpty();
  }

  /** Otherwise the next release's snapshot would miss their output. */
  @Test
  void everyRouteAndJsonOption_hasAStep() {
    String steps = SourceTree.read(Path.of(RELEASES, "steps.txt"));
    List<String> wanted = new ArrayList<>();
    Pattern.compile("(?m)^option (marmot .*) --json without a value$")
        .matcher(String.join("\n", offered))
        .results()
        .map(option -> option.group(1).substring("marmot ".length()))
        .forEach(command -> wanted.add("(marmot|process) " + command + " .*--json"));
    Pattern.compile("\"(/api/v1/[^\"]+)\" : \\{\\s+\"(get|post)\"")
        .matcher(SourceTree.read(SourceTree.files(it -> it.endsWith("/openapi.json")).get(0)))
        .results()
        .forEach(
            route -> wanted.add("(?i)" + route.group(2) + " .pane." + route.group(1) + "[?\n]"));

    assertThat(wanted).hasSizeGreaterThan(60);
    assertThat(wanted).allSatisfy(step -> assertThat(steps).containsPattern(step));
  }
}
