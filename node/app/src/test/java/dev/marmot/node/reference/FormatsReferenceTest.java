package dev.marmot.node.reference;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.cluster.identity.NodeDirectory;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * docs/reference/formats.md against the code; its tables in the file: FormatsTest of sqlite-cdc.
 */
class FormatsReferenceTest {
  private static final ReferencePage PAGE = ReferencePage.of("formats.md");
  private static final Pattern FORMAT = Pattern.compile("`([A-Z]\\w+)` (\\d+)");
  private static final Pattern RESOLVED = Pattern.compile("path\\.resolve\\(\"([\\w-]+)\"\\)");

  @Test
  void calls_areMadeInTheCode() {
    String code =
        SourceTree.mainTypes().stream().map(SourceTree::read).collect(Collectors.joining());
    assertThat(ProtoFiles.calls())
        .hasSizeGreaterThan(20)
        .allSatisfy(name -> assertThat(code).contains('"' + name + '"'));
  }

  @Test
  void formats_haveTheirNumbers() {
    List<String> listed =
        FORMAT
            .matcher(SourceTree.read(PAGE.file()))
            .results()
            .map(format -> format.group(1) + " " + format.group(2))
            .toList();
    assertThat(listed).containsExactlyInAnyOrderElementsOf(ProtoFiles.formats());
  }

  @Test
  void filesOfTheDirectory_areListed() {
    Path source =
        Path.of(
            "node/server/src/main/java",
            NodeDirectory.class.getName().replace('.', '/').concat(".java"));
    List<String> names =
        RESOLVED
            .matcher(SourceTree.read(source))
            .results()
            .map(m -> m.group(1))
            .distinct()
            .toList();
    assertThat(names).contains("identity", "epoch");
    assertThat(PAGE.rows("[a-z]+").stream().map(cells -> cells.get(0))).containsAll(names);
  }
}
