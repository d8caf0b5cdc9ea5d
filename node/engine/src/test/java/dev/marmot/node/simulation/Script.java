package dev.marmot.node.simulation;

import static java.util.stream.Collectors.joining;

import dev.marmot.node.simulation.ScriptPhrases.Line;
import dev.marmot.sqlite.ProtocolRules.Rule;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A situation that nodes play, told in short lines (docs/internals/testing.md#the-protocol).
 * Immutable.
 *
 * @param reason why the situation is told
 * @param lines what happens, and what must hold
 * @param without what happens instead when the rule of the script is left out, if anything
 */
record Script(String reason, List<Line> lines, Optional<Broken> without) {
  private static final String REASON = "# ";
  private static final String WITHOUT = "  without the rule: ";

  /**
   * A line that does not hold.
   *
   * @param line its number, from 1 on; lines that say nothing do not count
   * @param why what is there instead; scripts leave out parts with three dots
   */
  record Broken(int line, String why) {
    /** Whether this is what a script says. */
    boolean isTold(Broken told) {
      String parts =
          Stream.of(told.why.split(" ?\\.\\.\\. ?", -1)).map(Pattern::quote).collect(joining(".*"));
      return line == told.line && Pattern.matches(parts, why);
    }
  }

  static Script parse(String text) {
    List<String> reason = new ArrayList<>();
    List<Line> lines = new ArrayList<>();
    Optional<Broken> without = Optional.empty();
    for (String line : text.lines().toList()) {
      if (line.startsWith(REASON)) {
        reason.add(line.substring(REASON.length()));
      } else if (line.startsWith(WITHOUT)) {
        without = Optional.of(new Broken(lines.size(), line.substring(WITHOUT.length())));
      } else if (!line.isBlank()) {
        lines.add(Line.parse(line));
      }
    }
    if (reason.isEmpty()) {
      throw new IllegalArgumentException("a script begins with its reason, behind #");
    }
    return new Script(String.join(" ", reason), List.copyOf(lines), without);
  }

  /** Plays it with nodes that do not keep some of the rules; empty when everything holds. */
  Optional<Broken> play(Set<Rule> leftOut) {
    ScriptPlayer player = new ScriptPlayer(Scenario.started(leftOut));
    for (int i = 0; i < lines.size(); i++) {
      try {
        lines.get(i).play(player);
      } catch (RuntimeException | Violation e) {
        return Optional.of(new Broken(i + 1, String.valueOf(e.getMessage())));
      }
    }
    return Optional.empty();
  }
}
