package dev.marmot.node.reference;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.sqlite.ProtocolRules.Rule;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** What documents and comments point at exists. */
class DocumentsTest {
  private static final Path PROTOCOL = Path.of("docs/internals/protocol.md");
  private static final Path ARCHITECTURE = Path.of("docs/internals/architecture.md");
  private static final Path RATIS = Path.of("docs/internals/decisions.md");
  private static final Path MAP = Path.of("docs/README.md");

  private static final Pattern LINK = Pattern.compile("]\\(([^)\\s]+)\\)");
  private static final Pattern CITED =
      Pattern.compile("(?<![\\w./$\"-])([\\w./-]*\\w\\.md)\\b(?:#([\\w-]+))?");
  private static final Pattern CODE_BLOCK = Pattern.compile("(?ms)^```.*?^```");
  private static final Pattern HEADING = Pattern.compile("(?m)^#{1,6} +(.+?) *$");
  private static final Pattern NAMED_TYPE =
      Pattern.compile("`([A-Z][a-z]+(?:[A-Z][a-z]*)+)(?:[.(][^`]*)?`");
  private static final Pattern TYPE =
      Pattern.compile("\\b(?:class|interface|record|enum|message|rpc) (\\w+)");
  private static final Set<String> OF_OTHERS =
      Set.of(
          "BigAutoField",
          "SetMaxIdleConns",
          "ExecStopPost",
          "NoncurrentVersionExpiration",
          "ExpiredObjectDeleteMarker");
  private static final Path ALERTS = Path.of("docs/operations/marmot-alerts.yml");
  private static final Pattern ALERT = Pattern.compile("- alert: (\\w+)");
  private static final Pattern NAMED_RULE = Pattern.compile("`([A-Z]+(?:_[A-Z]+)*)`");
  private static final Pattern NAMED_CLASS = Pattern.compile("`((?:[a-z]+\\.)+[A-Z]\\w+)`");

  private static final Pattern NAMED_PACKAGE =
      Pattern.compile("`((?:proto|libc|raft|sqlite|directory|node)(?:\\.[a-z0-9]+)*)`");

  private final Map<Path, Set<String>> anchors = new HashMap<>();

  @Test
  void links_leadSomewhere() {
    List<String> broken = new ArrayList<>();
    for (Path document : documents()) {
      for (String link : found(LINK, withoutCode(document))) {
        if (!link.contains("://") && !leads(document, link)) {
          broken.add(document + ": " + link);
        }
      }
    }
    assertThat(broken).isEmpty();
  }

  /** Comments name a document by its path from the root, and a section of it by its anchor. */
  @Test
  void citedDocuments_exist() {
    List<String> missing = new ArrayList<>();
    List<Path> sources =
        SourceTree.files(
            path ->
                path.matches(".*\\.(java|proto|xml|py|c)")
                    || path.matches("(scripts|\\.ci)/[\\w-]+"));
    for (Path source : sources) {
      for (MatchResult cited : CITED.matcher(SourceTree.read(source)).results().toList()) {
        Path document = Path.of(cited.group(1));
        boolean exists = SourceTree.exists(document);
        if (!exists || (cited.group(2) != null && !anchors(document).contains(cited.group(2)))) {
          missing.add(source + ": " + cited.group());
        }
      }
    }
    assertThat(missing).isEmpty();
  }

  @Test
  void everyDocument_isReachedFromTheMap() {
    Set<Path> reached = new HashSet<>();
    reach(MAP, reached);
    assertThat(reached)
        .containsAll(SourceTree.files(path -> path.startsWith("docs/") && path.endsWith(".md")));
  }

  /** Tests and alerts, too. */
  @Test
  void namedTypes_exist() {
    Set<String> types = new HashSet<>(OF_OTHERS);
    types.addAll(found(ALERT, SourceTree.read(ALERTS)));
    SourceTree.files(path -> path.matches(".*\\.(java|proto)"))
        .forEach(file -> types.addAll(found(TYPE, SourceTree.read(file))));
    List<String> missing = new ArrayList<>();
    for (Path document : documents()) {
      found(NAMED_TYPE, SourceTree.read(document)).stream()
          .filter(type -> !types.contains(type))
          .forEach(type -> missing.add(document + ": " + type));
    }
    assertThat(missing).isEmpty();
  }

  @Test
  void everyRule_hasItsReason() {
    assertThat(Set.copyOf(found(NAMED_RULE, SourceTree.read(PROTOCOL))))
        .as("rules in %s", PROTOCOL)
        .containsExactlyInAnyOrderElementsOf(Stream.of(Rule.values()).map(Rule::name).toList());
  }

  @Test
  void theWayOfARow_namesClassesThatExist() {
    List<String> classes = found(NAMED_CLASS, SourceTree.read(ARCHITECTURE));
    assertThat(classes).hasSizeGreaterThan(10);
    Set<String> types =
        SourceTree.mainTypes().stream()
            .map(file -> file.toString().replaceFirst(".*/src/main/java/dev/marmot/", ""))
            .map(file -> file.replace(".java", "").replace('/', '.'))
            .collect(Collectors.toSet());
    assertThat(types).as("classes named in %s", ARCHITECTURE).containsAll(classes);
  }

  /** The packages directly below a module's own; each deeper one belongs to its parent's room. */
  @Test
  void architecture_namesEveryRoom() {
    Set<String> packages =
        SourceTree.mainTypes().stream()
            .map(file -> file.resolveSibling("").toString().replace('/', '.'))
            .filter(name -> name.contains(".java.dev.marmot.") && !name.contains(".shaded."))
            .map(name -> name.replaceFirst(".*\\.java\\.dev\\.marmot\\.", ""))
            .map(name -> name.replaceFirst("^(raft|\\w+\\.\\w+)\\..*", "$1"))
            .collect(Collectors.toSet());
    packages.add("proto.v1");
    assertThat(Set.copyOf(found(NAMED_PACKAGE, SourceTree.read(ARCHITECTURE))))
        .as("packages in %s", ARCHITECTURE)
        .containsExactlyInAnyOrderElementsOf(packages);
  }

  @Test
  void everyPatchOfRatis_isListed() {
    assertThat(found(Pattern.compile("(?m)^\\| `(\\w+)` \\|"), SourceTree.read(RATIS)))
        .as("patches in %s", RATIS)
        .isNotEmpty()
        .containsExactlyInAnyOrderElementsOf(
            SourceTree.mainTypes().stream()
                .filter(file -> file.toString().contains("/shaded/ratis/"))
                .map(SourceTree::simpleName)
                .toList());
  }

  private static List<Path> documents() {
    return SourceTree.files(path -> path.endsWith(".md"));
  }

  private void reach(Path document, Set<Path> reached) {
    if (reached.add(document)) {
      for (String link : found(LINK, withoutCode(document))) {
        Path to = target(document, link);
        if (!link.contains("://") && to.toString().endsWith(".md")) {
          reach(to, reached);
        }
      }
    }
  }

  private boolean leads(Path from, String link) {
    Path to = target(from, link);
    int hash = link.indexOf('#');
    return SourceTree.exists(to) && (hash < 0 || anchors(to).contains(link.substring(hash + 1)));
  }

  private static Path target(Path from, String link) {
    String file = link.replaceFirst("#.*", "");
    return file.isEmpty() ? from : from.resolveSibling(file).normalize();
  }

  /** As GitHub makes them from headings. */
  private Set<String> anchors(Path document) {
    return anchors.computeIfAbsent(
        document,
        file ->
            found(HEADING, withoutCode(file)).stream()
                .map(heading -> heading.toLowerCase(Locale.ROOT))
                .map(heading -> heading.replaceAll("[^\\w\\- ]", "").replace(' ', '-'))
                .collect(Collectors.toSet()));
  }

  private static String withoutCode(Path document) {
    return CODE_BLOCK.matcher(SourceTree.read(document)).replaceAll("");
  }

  private static List<String> found(Pattern pattern, String text) {
    return pattern.matcher(text).results().map(match -> match.group(1)).toList();
  }
}
