package dev.marmot.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Data directories on small file systems, with the manifests elsewhere. */
@Tag("ci")
final class VolumeRoomTest extends TwoNodes {

  @BeforeEach
  void mountVolumes() throws IOException {
    for (TestCluster.Node node : cluster.nodes) {
      assumeTrue(
          shell(node.root, "mount -t tmpfs -o size=40m,nr_inodes=100 data . || echo refused")
              .isEmpty(),
          "this user may not mount");
    }
    write(one, "kept", "acknowledged");
    cluster.excluded = List.of("filler*");
    cluster.startWith(one);
    cluster.settle(one);
  }

  @AfterEach
  void unmountVolumes() throws IOException {
    shell(folder, "for data in data?; do ! mountpoint -q $data || umount -l $data; done");
  }

  /** The first look asks the other node, and the second has its answer. */
  private Optional<String> shortage() {
    cluster.rounds(30);
    return one.view().shortage();
  }

  @ParameterizedTest
  @CsvSource({"cat /dev/zero >filler, with 0 MiB", "touch filler{1..100}, and 0 inodes"})
  void fullVolume_asksForAHandoverWhileAnotherHasRoom(String fill, String lack) throws IOException {
    assertThat(shell(one.root, "! " + fill)).isNotEmpty();
    assertThat(shortage().orElseThrow()).contains("is full", lack);

    shell(two.root, "! " + fill);
    assertThat(shortage()).isEmpty();
    for (TestCluster.Node node : cluster.nodes) {
      assertThat(warnings(node)).singleElement().asString().contains("is full", lack);
    }

    shell(folder, "rm data?/filler*");
    assertThat(shortage()).isEmpty();
    assertThat(warnings(one)).isEmpty();
  }

  @Test
  void nearlyFullVolume_onlyWarns() throws IOException {
    shell(one.root, "head -c 39500K /dev/zero >filler");
    assertThat(shortage()).isEmpty();
    assertThat(warnings(one)).singleElement().asString().contains("is nearly full");
  }

  @Test
  void readOnlyVolume_asksForAHandover() throws IOException {
    shell(one.root, "mount -o remount,ro .");
    assertThat(shortage().orElseThrow()).contains("is read-only");
  }
}
