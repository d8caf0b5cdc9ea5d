package dev.marmot.node.reference;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/** The files of the repository, for tests that read them. Paths begin at its root. */
public final class SourceTree {
  private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
  private static final Set<String> SKIPPED = Set.of("target", ".git", "try", "__pycache__");

  private SourceTree() {}

  /** Files whose path fits, in order. */
  public static List<Path> files(Predicate<String> path) {
    Set<Path> found = new TreeSet<>();
    try {
      Files.walkFileTree(
          ROOT,
          new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes read) {
              return SKIPPED.contains(String.valueOf(directory.getFileName()))
                  ? FileVisitResult.SKIP_SUBTREE
                  : FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes read) {
              Path inside = ROOT.relativize(file);
              if (path.test(inside.toString())) {
                found.add(inside);
              }
              return FileVisitResult.CONTINUE;
            }
          });
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return List.copyOf(found);
  }

  /** The types of the product, tests and descriptions of packages left out. */
  public static List<Path> mainTypes() {
    return files(
        path ->
            path.contains("src/main/java")
                && path.endsWith(".java")
                && !path.endsWith("package-info.java"));
  }

  public static String simpleName(Path javaFile) {
    return String.valueOf(javaFile.getFileName()).replace(".java", "");
  }

  public static Path absolute(Path file) {
    return ROOT.resolve(file);
  }

  public static boolean exists(Path file) {
    return Files.exists(ROOT.resolve(file));
  }

  public static String read(Path file) {
    try {
      return Files.readString(ROOT.resolve(file));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** For references that are generated. */
  public static void write(Path file, String text) {
    try {
      Files.writeString(ROOT.resolve(file), text);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
