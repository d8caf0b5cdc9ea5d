package dev.marmot.node.release;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.reference.SourceTree;
import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.config.Options;
import japicmp.model.JApiClass;
import japicmp.output.stdout.StdoutOutputGenerator;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.zip.ZipFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Code that was written for a release's {@link SupportedTypes} still compiles and links. */
class JavaApiTest {
  @TempDir Path directory;

  static List<Path> baselines() {
    return SourceTree.files(path -> path.matches(".*/src/test/resources/releases/.*/api.jar"))
        .stream()
        .map(SourceTree::absolute)
        .toList();
  }

  @ParameterizedTest
  @MethodSource("baselines")
  void supportedTypes_areCompatible(Path baseline) throws IOException {
    assertThat(incompatibilities(baseline, classesOf(baseline))).isEmpty();
  }

  @Test
  void removedType_isReported() throws IOException {
    Path baseline = baselines().get(0);
    Set<String> kept = classesOf(baseline);
    kept.remove("dev.marmot.node.embed.Marmot");

    assertThat(incompatibilities(baseline, kept)).contains("embed.Marmot").contains("awaitReady");
  }

  /** Only generated code implements an OrBuilder interface, so it may gain methods. */
  private static boolean isCompatible(JApiClass type) {
    return type.isBinaryCompatible()
        && (type.isSourceCompatible() || type.getFullyQualifiedName().endsWith("OrBuilder"));
  }

  private static Set<String> classesOf(Path jar) throws IOException {
    Set<String> names = new TreeSet<>();
    try (ZipFile zip = new ZipFile(jar.toFile())) {
      zip.stream().forEach(it -> names.add(it.getName().replace(".class", "").replace('/', '.')));
    }
    return names;
  }

  /** Japicmp's report on the present versions of these classes; empty if they are compatible. */
  private String incompatibilities(Path baseline, Set<String> classes) throws IOException {
    Path present = directory.resolve("present.jar");
    ReleaseProbe.writeClasses(classes, present);
    JarArchiveComparatorOptions comparison = new JarArchiveComparatorOptions();
    comparison.setNoAnnotations(true);
    List<JApiClass> broken =
        new JarArchiveComparator(comparison)
                .compare(
                    new JApiCmpArchive(baseline.toFile(), "release"),
                    new JApiCmpArchive(present.toFile(), "present"))
                .stream()
                .filter(type -> !isCompatible(type))
                .collect(Collectors.toCollection(ArrayList::new));
    Options report = Options.newDefault();
    report.setOutputOnlyModifications(true);
    return broken.isEmpty() ? "" : new StdoutOutputGenerator(report, broken).generate();
  }
}
