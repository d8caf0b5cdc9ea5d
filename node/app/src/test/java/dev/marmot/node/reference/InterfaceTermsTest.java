package dev.marmot.node.reference;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** The API description, metrics, web UI and packaged files use the glossary's terms. */
class InterfaceTermsTest {
  @Test
  void apiComments() {
    assertStandardTerms("proto/src/main/proto/dev/marmot/proto/v1/control.proto", "// (.*)");
  }

  @Test
  void metricDescriptions() {
    assertStandardTerms("docs/reference/metrics.md", "(?m)^\\| `marmot_(?:.*?\\|){2}(.*)");
  }

  /** String literals of one word are mostly identifiers, so only phrases are checked. */
  @Test
  void webUi() {
    for (Path file :
        SourceTree.files(path -> path.matches("node/server/src/main/resources/pane/\\w+\\.js"))) {
      assertStandardTerms(file.toString(), "(?:\"[^\" \\n]*\"|(\"[^\"\\n]*\"|`[^`\\n]*`))");
    }
  }

  @Test
  void packagedFiles() {
    for (String file :
        List.of(
            "marmot.yaml",
            "marmot.service",
            "kubernetes.yaml",
            "kubernetes-primary.yaml",
            "helm/marmot/values.yaml",
            "compose.yaml",
            "Dockerfile")) {
      assertStandardTerms("node/app/src/dist/" + file, "# (.*)");
    }
  }

  private static void assertStandardTerms(String file, String textPattern) {
    List<String> texts =
        Pattern.compile(textPattern)
            .matcher(SourceTree.read(Path.of(file)))
            .results()
            .filter(match -> match.group(1) != null)
            .map(match -> match.group(1).replaceAll("^`(.*)`$", "$1"))
            .map(text -> text.replaceAll("\\$\\{.*?}|pane-tls-cert", "_"))
            .toList();
    assertThat(texts).as(file).isNotEmpty();
    assertThat(texts)
        .as("%s; see docs/reference/glossary.md", file)
        .filteredOn(text -> !PrivateTerms.in(text).isEmpty())
        .isEmpty();
  }
}
