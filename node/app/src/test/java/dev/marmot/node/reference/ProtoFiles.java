package dev.marmot.node.reference;

import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The descriptions that stand in the .proto files, which generated classes lack. Pure functions.
 */
final class ProtoFiles {
  private static final Pattern CALL =
      Pattern.compile("// \"([a-z-]+)\": ((?:[^\\n]*\\n//)*[^\\n]*)\\nmessage");
  private static final Pattern VERSIONED =
      Pattern.compile("message (\\w+) \\{\\s+uint32 format = 1;  // (\\d+)\\n");

  private ProtoFiles() {}

  /** The names of the calls between nodes. */
  static List<String> calls() {
    return found(CALL).map(call -> call.group(1)).toList();
  }

  /** The messages that carry the number of their format, each as {@code Name number}. */
  static List<String> formats() {
    return found(VERSIONED).map(message -> message.group(1) + " " + message.group(2)).toList();
  }

  private static Stream<MatchResult> found(Pattern pattern) {
    return SourceTree.files(path -> path.endsWith(".proto")).stream()
        .flatMap(file -> pattern.matcher(SourceTree.read(file)).results());
  }
}
