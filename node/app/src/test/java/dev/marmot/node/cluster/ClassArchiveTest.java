package dev.marmot.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.reference.SourceTree;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The launcher starts Java whatever becomes of the warm-up. A script stands in for Java. */
class ClassArchiveTest {
  private static final String INSTALL =
      """
      cd "$2" && mkdir -p bin lib runtime/bin && cp "$1" bin && : >lib/marmot.jar
      unset MARMOT_CLASS_ARCHIVE
      exec 2>errors
      echo 'JAVA_VERSION="25"' >runtime/release
      cat >runtime/bin/java <<'END'
      #!/bin/sh
      case $* in
        *AOTMode=create*) for word; do case $word in *AOTCache=*) echo classes >"${word#*=}" ;; esac; done ;;
        *warm-up) echo warm-up >>events; eval "$MEANWHILE" ;;
        *AOTCache*) echo fast >>events ;;
        *) echo slow >>events ;;
      esac
      END
      chmod +x runtime/bin/java
      """;

  @TempDir Path home;

  private List<String> events(String script) throws Exception {
    String launcher = SourceTree.absolute(Path.of("scripts/marmot")).toString();
    return Tools.run(
            List.of("sh", "-c", INSTALL + script + "\ncat events", "sh", launcher, home.toString()),
            "")
        .lines()
        .toList();
  }

  @Test
  void aStartDuringTheWarmUp_neitherWaitsNorBuilds() throws Exception {
    assertThat(events("MEANWHILE='MEANWHILE= bin/marmot' bin/marmot"))
        .containsExactly("warm-up", "slow", "fast");
  }

  @Test
  void theLockOfAKilledLauncher_blocksNoStart_andExpires() throws Exception {
    String script =
        """
        MEANWHILE='kill -9 $PPID; exit' bin/marmot
        bin/marmot
        touch -t 200001010000 lib/*.lock && bin/marmot
        """;
    assertThat(events(script)).containsExactly("warm-up", "slow", "warm-up", "fast");
  }

  @Test
  @Tag("ci")
  void aTerminatedLauncher_leavesNoLock() throws Exception {
    assertThat(events("MEANWHILE='kill $PPID; kill -STOP $$' bin/marmot; bin/marmot"))
        .containsExactly("warm-up", "warm-up", "fast");
  }

  @Test
  void aWarmUpThatHangs_isKilled_andRepeatedAnotherDay() throws Exception {
    String script =
        """
        echo 'until [ -s events ]; do :; done' >bin/sleep && chmod +x bin/sleep
        PATH=$PWD/bin:$PATH MEANWHILE='kill -STOP $$' bin/marmot
        bin/marmot
        touch -t 200001010000 lib/*.aot && bin/marmot
        """;
    assertThat(events(script)).containsExactly("warm-up", "slow", "slow", "warm-up", "fast");
  }
}
