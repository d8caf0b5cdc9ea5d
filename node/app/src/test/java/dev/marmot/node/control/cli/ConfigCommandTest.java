package dev.marmot.node.control.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.Node;
import dev.marmot.node.reference.SourceTree;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Options in a file, in the environment and on the command line. */
class ConfigCommandTest {
  @TempDir private Path directory;

  private final StringWriter output = new StringWriter();

  private int marmot(Map<String, String> variables, String... line) {
    PrintWriter out = new PrintWriter(output, true);
    return Main.run(new Environment(out, out, variables, Node::start, Node::cleanup), line);
  }

  private String file(String text) throws IOException {
    return Files.writeString(directory.resolve("marmot.yaml"), text).toString();
  }

  @Test
  void environment_countsMoreThanTheFile_andSecretsStaySecret() throws IOException {
    String file = file("node-id: 7\nshards: 8\nexclude: [cache_*, sessions]\n");
    Map<String, String> variables =
        Map.of("MARMOT_CONFIG", file, "MARMOT_SHARDS", "2", "AUTH_KEY", "s3cret");

    assertThat(marmot(variables, "config", "show")).isZero();

    assertThat(output.toString())
        .containsPattern("shards +2 +MARMOT_SHARDS")
        .containsPattern("node-id +7 +" + file)
        .containsPattern("exclude +cache_\\*,sessions +")
        .containsPattern("auth-key +set +AUTH_KEY")
        .doesNotContain("s3cret");
  }

  @Test
  void unknownOption_isRefused_withTheOneThatIsLikeIt() throws IOException {
    assertThat(marmot(Map.of(), "config", "check", file("db-pth: /srv/app.db\n"))).isEqualTo(2);
    assertThat(output.toString()).contains("db-pth: is not an option", "did you mean db-path?");
  }

  @Test
  void fileThatCannotBeRead_saysWhy() throws IOException {
    assertThat(marmot(Map.of(), "config", "check", file("a: [1\n"))).isEqualTo(2);
    assertThat(output.toString()).contains("config: is not valid YAML: line 1");
    assertThat(marmot(Map.of(), "config", "check", "none.yaml")).isEqualTo(2);
  }

  @Test
  void packagedFile_canBeUsed_onceItIsFilledIn() throws IOException {
    String packaged = SourceTree.read(Path.of("node/app/src/dist/marmot.yaml"));
    String filled =
        packaged
            .replace("#node-id: 1", "node-id: 1")
            .replace("#db-path: /var", "db-path: /var")
            .replace("#bootstrap:", "bootstrap:")
            .replaceAll("(?m)^# {2}- ", "  - ");

    assertThat(marmot(Map.of(), "config", "check", file(filled))).as("an open port").isEqualTo(2);
    Map<String, String> secret = Map.of("MARMOT_CLUSTER_SECRET", "s3cret".repeat(5));
    assertThat(marmot(secret, "config", "check", file(filled))).as(output.toString()).isZero();
    assertThat(marmot(secret, "config", "show", "--json", file(filled))).isZero();
    assertThat(output.toString()).contains("MARMOT_CLUSTER_SECRET").doesNotContain("s3cret");
  }
}
