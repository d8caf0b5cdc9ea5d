package dev.marmot.node.simulation;

import dev.marmot.raft.LogId;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.ObjIntConsumer;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** All that a script can say (docs/internals/testing.md#the-protocol). Stateless. */
final class ScriptPhrases {
  /** What the words in capitals stand for. */
  private static final Map<String, String> WORDS =
      Map.of(
          "NODE", "(n\\d|every node)",
          "KEY", "([a-d])",
          "ROW", "([a-d] \\d)",
          "ROWS", "([a-d] \\d(?:, [a-d] \\d)*)",
          "LOG", "(the order log|shard \\d)");

  private static final List<Phrase> ALL =
      List.of(
          // what applications do
          new Phrase("NODE writes ROWS", (p, w) -> p.write(w.group(1), w.group(2))),
          new Phrase("NODE deletes KEY", (p, w) -> p.delete(w.group(1), w.group(2))),
          // what nodes do
          new Phrase("NODE proposes", each(Scenario::propose)),
          new Phrase("the logs order what is proposed", (p, w) -> p.nodes().order()),
          new Phrase("NODE sends", each(Scenario::send)),
          new Phrase("NODE applies", each(Scenario::apply)),
          new Phrase("NODE applies while its application is busy", each(Scenario::applyBusy)),
          new Phrase("NODE purges", each(Scenario::purge)),
          new Phrase("all comes to rest", (p, w) -> p.nodes().rest()),
          // what happens to them
          new Phrase("NODE stops", each(Scenario::stop)),
          new Phrase("NODE starts", each(Scenario::start)),
          new Phrase("NODE loses power", each(Scenario::losePower)),
          new Phrase("NODE loses its file", each(Scenario::loseFile)),
          new Phrase("NODE gets back its disk of before its start", each(Scenario::setBack)),
          new Phrase("NODE gets back an older copy of its file", each(Scenario::setFileBack)),
          new Phrase("NODE is gone for ever", each(Scenario::die)),
          new Phrase(
              "NODE is cut off", each((s, node) -> s.cutOff(node, SimulatedNode.EVERYTHING))),
          new Phrase("NODE is cut off from LOG", eachIn(Scenario::cutOff)),
          new Phrase("NODE is connected", each((s, node) -> s.cutOff(node, SimulatedNode.NOTHING))),
          new Phrase("NODE cannot read its order log once", each(Scenario::reopenOrderLog)),
          // what happens to the logs
          new Phrase("NODE leads LOG", eachIn(Scenario::lead)),
          new Phrase("somebody ends the epoch of NODE", each(Scenario::endEpoch)),
          new Phrase("somebody else proposes the record of ROW", (p, w) -> p.repeat(w.group(1))),
          new Phrase("somebody who is no member sends ROW", (p, w) -> p.intrude(w.group(1))),
          new Phrase("LOG gets bytes that are no entry", (p, w) -> p.nodes().garbage(log(w, 1))),
          // what must hold
          new Phrase("NODE shows ROWS", (p, w) -> p.shows(w.group(1), w.group(2))),
          new Phrase("NODE shows nothing", (p, w) -> p.shows(w.group(1), "nothing")),
          new Phrase("NODE has a whole snapshot", (p, w) -> p.hasSnapshot(w.group(1), true)),
          new Phrase("NODE has no whole snapshot", (p, w) -> p.hasSnapshot(w.group(1), false)),
          new Phrase("NODE notices that its disk is old, and stops", each(Scenario::notice)));

  private ScriptPhrases() {}

  /** All phrases, as documents list them. */
  static List<String> all() {
    return ALL.stream().map(Phrase::form).toList();
  }

  private static BiConsumer<ScriptPlayer, MatchResult> each(ObjIntConsumer<Scenario> act) {
    return (player, words) ->
        player.ids(words.group(1)).forEach(node -> act.accept(player.nodes(), node));
  }

  private static BiConsumer<ScriptPlayer, MatchResult> eachIn(ActInLog act) {
    return (player, words) ->
        player.ids(words.group(1)).forEach(node -> act.accept(player.nodes(), node, log(words, 2)));
  }

  private static int log(MatchResult words, int group) {
    String name = words.group(group);
    return name.startsWith("shard ")
        ? Integer.parseInt(name.substring("shard ".length()))
        : LogId.ORDER.number();
  }

  /** Something that a node does, or that happens to it, in one log. */
  @FunctionalInterface
  private interface ActInLog {
    void accept(Scenario nodes, int node, int log);
  }

  /** Something that can be said. */
  private record Phrase(String form, BiConsumer<ScriptPlayer, MatchResult> act) {
    Pattern pattern() {
      String words =
          Pattern.compile("[A-Z]+")
              .matcher(form)
              .replaceAll(word -> Matcher.quoteReplacement(WORDS.getOrDefault(word.group(), "?")));
      return Pattern.compile(words);
    }
  }

  /** A phrase with its words. */
  record Line(String text, BiConsumer<ScriptPlayer, MatchResult> act, MatchResult words) {
    static Line parse(String text) {
      for (Phrase phrase : ALL) {
        Matcher matcher = phrase.pattern().matcher(text);
        if (matcher.matches()) {
          return new Line(text, phrase.act(), matcher.toMatchResult());
        }
      }
      throw new IllegalArgumentException(
          "cannot play \"%s\": no phrase of docs/internals/testing.md fits".formatted(text));
    }

    void play(ScriptPlayer player) {
      act.accept(player, words);
    }
  }
}
