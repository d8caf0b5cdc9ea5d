package dev.marmot.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.ProtocolRules;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;

/** The program as it is shipped. */
class JarIT {
  private static final Path JAR = Path.of("target", "marmot.jar");
  private static final int JAVA_6 = 50;

  @Test
  void version_keepsItsForm_andNamesTheBuild() throws Exception {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    assertThat(Tools.run(List.of(java, "-jar", JAR.toString(), "--version"), ""))
        .containsPattern("^marmot \\d+\\.\\d+\\.\\d+ \\(Java \\d+\\) build [0-9a-f]{12}$");
  }

  /** Older ones cost each start time, and Java 25 its AOT cache: see NewerBytecode. */
  @Test
  void classes_areNewEnoughToBeArchived() throws IOException {
    List<String> old = new ArrayList<>();
    try (ZipFile jar = new ZipFile(JAR.toFile())) {
      for (ZipEntry entry : Collections.list(jar.entries())) {
        if (entry.getName().endsWith(".class")
            && jar.getInputStream(entry).readNBytes(8)[7] < JAVA_6) {
          old.add(entry.getName());
        }
      }
    }
    assertThat(old).isEmpty();
  }

  @Test
  void jar_hasNoPlantedBug_andNoSecondRatis() throws IOException {
    try (ZipFile jar = new ZipFile(JAR.toFile())) {
      assertThat(jar.stream().map(ZipEntry::getName))
          .noneMatch(name -> name.contains("PlantedBug") || name.startsWith("org/apache/ratis"))
          .noneMatch(name -> name.startsWith("META-INF/services/") && name.contains("Omissions"));
      ZipEntry rules = jar.getEntry(ProtocolRules.class.getName().replace('.', '/') + ".class");
      assertThat(jar.getInputStream(rules).readAllBytes())
          .asString(StandardCharsets.ISO_8859_1)
          .doesNotContain("getProperty");
    }
  }
}
