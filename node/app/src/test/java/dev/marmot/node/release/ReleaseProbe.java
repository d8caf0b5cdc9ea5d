package dev.marmot.node.release;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/**
 * Takes a snapshot of the Marmot jar that is first on the class path. It writes {@code
 * surface.txt}, the classes of the Java API as {@code api.jar}, and stored data as {@code
 * files.zip}.
 */
public final class ReleaseProbe {
  private ReleaseProbe() {}

  /** Arguments: the steps, the launcher, an empty directory for work and results, 18 ports. */
  public static void main(String[] args) throws Exception {
    Path directory = Path.of(args[2]).toAbsolutePath();
    List<Integer> ports = Stream.of(args).skip(3).map(Integer::valueOf).toList();
    ProbedProgram program = new ProbedProgram();
    Set<String> facts = new TreeSet<>();
    new DeclaredSurface(program, facts).collect(Path.of(args[1]), directory);
    try (ProbeCluster cluster = new ProbeCluster(program, directory, ports);
        ZipOutputStream files = zip(directory.resolve("files.zip"))) {
      ObservedSurface observed = new ObservedSurface(program, cluster, directory, facts);
      for (String step : Files.readAllLines(Path.of(args[0]))) {
        if (step.startsWith("keep ")) {
          String[] words = step.split(" ", -1);
          keep(directory.resolve(words[1]), words[2], files);
        } else if (step.startsWith("needs ")) {
          if (!program.knows(cluster.words(step.substring("needs ".length())))) {
            break;
          }
        } else if (!step.isBlank() && !step.startsWith("#")) {
          System.out.println(LocalTime.now(ZoneOffset.UTC) + " " + step);
          observed.run(step);
        }
      }
    }
    Files.write(directory.resolve("surface.txt"), facts);
    Set<String> types = SupportedTypes.find();
    if (!types.isEmpty()) {
      writeClasses(types, directory.resolve("api.jar"));
    }
    System.exit(0); // commands leave threads behind
  }

  /** Writes those of these classes that are on the class path. */
  static void writeClasses(Set<String> names, Path jar) throws IOException {
    try (ZipOutputStream zip = zip(jar)) {
      for (String name : names) {
        String file = SupportedTypes.classFile(name);
        try (InputStream in = ReleaseProbe.class.getResourceAsStream("/" + file)) {
          if (in != null) {
            add(zip, file, in.readAllBytes());
          }
        }
      }
    }
  }

  /** Adds a file or a tree under another name, if this release has written it. */
  private static void keep(Path source, String name, ZipOutputStream zip) throws IOException {
    if (Files.exists(source)) {
      try (Stream<Path> tree = Files.walk(source)) {
        for (Path file : tree.filter(Files::isRegularFile).sorted().toList()) {
          String entry = Path.of(name).resolve(source.relativize(file)).toString();
          add(zip, entry, Files.readAllBytes(file));
        }
      }
    }
  }

  private static ZipOutputStream zip(Path file) throws IOException {
    return new ZipOutputStream(Files.newOutputStream(file));
  }

  private static void add(ZipOutputStream zip, String name, byte[] bytes) throws IOException {
    ZipEntry entry = new ZipEntry(name);
    entry.setTimeLocal(LocalDateTime.of(2000, 1, 1, 0, 0));
    zip.putNextEntry(entry);
    zip.write(bytes);
  }
}
