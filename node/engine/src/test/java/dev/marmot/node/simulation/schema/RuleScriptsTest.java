package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.node.replication.Donation;
import dev.marmot.raft.file.FileTrees;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.LoggedConflict;
import dev.marmot.sqlite.MergeRule;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ProtocolRules.Rule;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.schema.TablePatterns;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.sqlite.BusyHandler;

/**
 * Plays {@code merge-rules.txt}, which explains its words, and the files like it. {@code
 * -Dscript=REGEX} chooses titles.
 */
@Tag("slow")
final class RuleScriptsTest {
  private static final String SCHEMA =
      """
      CREATE TABLE user(id INTEGER PRIMARY KEY, password TEXT, login TEXT, low INT, high INT, n INT CHECK(n >= 0), CHECK(low < high));
      CREATE TABLE tag(id INTEGER PRIMARY KEY, name TEXT UNIQUE, note TEXT);
      CREATE TABLE post(id INTEGER PRIMARY KEY, title TEXT, slug TEXT UNIQUE);
      CREATE TABLE comment(id INTEGER PRIMARY KEY, post INT REFERENCES post ON DELETE CASCADE, body TEXT);
      CREATE TABLE vote(id INTEGER PRIMARY KEY, comment INT NOT NULL REFERENCES comment);
      CREATE TABLE draft(id INTEGER PRIMARY KEY, post INT REFERENCES post ON DELETE SET NULL, other INT DEFAULT 2 REFERENCES post ON DELETE SET DEFAULT, slug TEXT REFERENCES post(slug));
      CREATE TABLE link(post INT REFERENCES post, tag INT REFERENCES tag, PRIMARY KEY(post, tag)) WITHOUT ROWID;
      CREATE TABLE event(what TEXT);
      INSERT INTO user VALUES(1, 'old', 'never', 0, 10, 100), (2, 'old', 'never', 0, 10, 100), (3, 'old', 'never', 0, 10, 100);
      INSERT INTO tag VALUES(1, 'a', '-');
      INSERT INTO post VALUES(1, 'first', 'one'), (2, 'second', 'two');
      """;
  private static final List<String> TABLES =
      List.of("user", "tag", "post", "comment", "vote", "draft", "link");

  private static final Map<String, List<String>> SCRIPTS = read();

  @TempDir Path directory;
  private final Set<Integer> lagging = new HashSet<>();
  private @Nullable Donation donation;
  private boolean losesMirror;

  private static Map<String, List<String>> read() {
    Map<String, List<String>> scripts = new LinkedHashMap<>();
    read("/merge-rules.txt", scripts);
    read("/row-rules.txt", scripts);
    read("/claim-rules.txt", scripts);
    read("/time-rules.txt", scripts);
    read("/key-rules.txt", scripts);
    read("/size-rules.txt", scripts);
    read("/migration-rules.txt", scripts);
    read("/excluded-rules.txt", scripts);
    read("/value-rules.txt", scripts);
    read("/advice-rules.txt", scripts);
    return scripts;
  }

  private static void read(String resource, Map<String, List<String>> scripts) {
    try (InputStream in = RuleScriptsTest.class.getResourceAsStream(resource)) {
      List<String> lines = new ArrayList<>();
      for (String line : new String(in.readAllBytes(), StandardCharsets.UTF_8).lines().toList()) {
        if (line.startsWith("== ")) {
          lines = scripts.computeIfAbsent(line.substring(3), name -> new ArrayList<>());
        } else if (line.startsWith("as ")) {
          lines.addAll(Objects.requireNonNull(scripts.get(line.substring(3))));
        } else if (!line.isBlank() && !line.startsWith("#")) {
          lines.add(line);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static Set<String> scripts() {
    String only = System.getProperty("script", "");
    return SCRIPTS.keySet().stream()
        .filter(it -> Pattern.compile(only).matcher(it).find())
        .collect(Collectors.toCollection(LinkedHashSet::new));
  }

  @ParameterizedTest
  @MethodSource("scripts")
  void script_withAllRules_holds(String name) throws Exception {
    play(Objects.requireNonNull(SCRIPTS.get(name)), Set.of(), Set.of());
  }

  @ParameterizedTest
  @EnumSource
  void rule_leftOut_breaksItsScript(MergeRule rule) {
    List<String> script = scriptOf(rule).orElseThrow();

    assertThatThrownBy(() -> play(script, Set.of(rule), Set.of()))
        .isInstanceOf(AssertionError.class);
  }

  static Set<Rule> rulesOfRows() {
    return Rule.ofRows();
  }

  @ParameterizedTest
  @MethodSource("rulesOfRows")
  void ruleOfRows_leftOut_breaksItsScript(Rule rule) {
    List<String> script = scriptOf(rule).orElseThrow();

    assertThatThrownBy(() -> play(script, Set.of(), Set.of(rule)))
        .isInstanceOf(AssertionError.class);
  }

  private static Optional<List<String>> scriptOf(Enum<?> rule) {
    return SCRIPTS.entrySet().stream()
        .filter(it -> List.of(it.getKey().split("[ ,:]+", -1)).contains(rule.name()))
        .findFirst()
        .map(Map.Entry::getValue);
  }

  private static MigratingNode withHeap(MigratingNode node, List<String> script) {
    return script.contains("parts") ? node.withHistoryBytes(0).withMaxBound(1) : node;
  }

  private static MigratingNode withKeys(MigratingNode node, List<String> script) {
    if (script.contains("small blocks")) {
      return node.withKeyBlocks(
          TablePatterns.NONE, ProtocolRules.ALL.windowKeys(), OptionalInt.of(4));
    }
    if (script.contains("excluding")) {
      return node.withKeyBlocks(
          TablePatterns.of(List.of("own_*")), ProtocolRules.ALL.windowKeys(), OptionalInt.empty());
    }
    if (script.contains("tiny window")) {
      return node.withKeyBlocks().withWindow(5, 200);
    }
    if (script.contains("fixed window")) {
      return node.withKeyBlocks().withWindow(5, 5);
    }
    return script.contains("blocks") ? node.withKeyBlocks() : node;
  }

  private void play(List<String> script, Set<MergeRule> leftOut, Set<Rule> ofRows)
      throws Exception {
    String policy = "counter user.n" + (script.contains("cascading") ? "; cascade *" : "");
    try (MergingCluster cluster =
        new MergingCluster(
            directory,
            SCHEMA,
            new Random(1),
            node ->
                withHeap(withKeys(node, script), script)
                    .without(ofRows)
                    .withParts(script.contains("parts") ? 2 : MigratingNode.MANY_ROWS)
                    .withMerging(policy, leftOut)
                    .sendingAs(new FormerSender(() -> lagging.contains(node.id))))) {

      for (String line : script) {
        play(cluster, line);
      }
      cluster.rest();
      var unused = cluster.converged(TABLES);
      if (script.contains("feed")) {
        Path restored = cluster.checkFeed(TABLES);
        try (Connection file = DriverManager.getConnection("jdbc:sqlite:" + restored)) {
          for (String line : script) {
            if (line.startsWith("restored ")) {
              check(file, line.split(" ", 3)[2]);
            }
          }
        }
      }
    } finally {
      if (donation != null) {
        donation.close();
      }
    }
  }

  private void play(MergingCluster cluster, String line) throws Exception {
    String[] words = line.split(" ", 3);
    switch (words[0]) {
      case "rest",
          "feed",
          "restored",
          "blocks",
          "small",
          "tiny",
          "fixed",
          "cascading",
          "parts",
          "excluding" ->
          cluster.rest();

      case "mirror" -> losesMirror = true;
      case "later" -> cluster.pause(Duration.ofSeconds(10));
      case "losers" -> checkLosers(cluster, line);
      case "print" -> cluster.describeLog(-1).forEach(System.out::println);
      case "stall" -> cluster.logs.stall();
      case "pack" -> cluster.orderPacked();
      case "resume" -> cluster.logs.resume();
      case "identities" -> checkIdentities(cluster);
      case "all" -> {
        cluster.rest();
        for (int id = 1; id <= 3; id++) {
          check(cluster.file(id), words[2]);
        }
      }
      case "same" -> checkSame(cluster, line.substring("same ".length()));
      case "conflicts" -> {
        cluster.rest();
        assertThat(conflicts(cluster.nodes))
            .as(line)
            .isEqualTo(line.substring("conflicts =>".length()).strip());
      }
      case "entries" -> {
        cluster.rest();
        assertThat(cluster.entries()).as(line).hasSize(Integer.parseInt(words[2]));
      }
      default -> play(cluster, cluster.node(Integer.parseInt(words[0])), words);
    }
  }

  private void play(MergingCluster cluster, MigratingNode node, String[] words) throws Exception {
    switch (words[1]) {
      case "runs" -> Shop.execute(cluster.file(node.id), words[2]);
      case "reads" -> check(cluster.file(node.id), words[2]);
      case "drifts" -> cluster.time.skew(node.id, Long.parseLong(words[2]));
      case "sends" -> cluster.order(node.id);
      case "proposes" -> cluster.send(node.id);
      case "applies" -> node.catchUp();
      case "steps" -> {
        node.deliver(Integer.MAX_VALUE);
        node.step();
      }
      case "logs" ->
          assertThat(conflicts(List.of(node))).isEqualTo(words[2].substring("=>".length()).strip());
      case "learns" ->
          node.learn(
              named(cluster, words[2]).conflicts().stream().map(LoggedConflict::conflict).toList());
      case "syncs" -> node.application.synced();
      case "loses" -> cluster.losePower(node.id);
      case "insists" -> node.applyOverdue(() -> cluster.order(node.id));
      case "fails" -> node.failToApply();
      case "races" -> race(node, cluster.file(node.id), words[2]);
      case "overlaps" -> overlap(node, cluster.file(node.id), words[2]);
      case "refuses" -> node.store().refuseWrites(Optional.of("standby"));
      case "leads" -> cluster.makePrimary(node.id);
      case "keeps" -> node.applier().fencing().waive(node.store(), Long.MAX_VALUE);
      case "warns" -> assertThat(node.store().warnings()).anyMatch(it -> it.startsWith(words[2]));
      case "advises" ->
          assertThat(
                  node.store().policy().hints(0).stream()
                      .map(it -> it.split("'", -1)[1])
                      .collect(Collectors.joining("; ")))
              .isEqualTo(words[2].substring("=>".length()).strip());
      case "stops" -> {
        node.kill();
        if (losesMirror) {
          FileTrees.delete(node.mirrorDirectory());
        }
      }
      case "starts" -> node.start();
      case "skips" -> node.skip();
      case "holds" -> node.hold(true);
      case "follows" -> node.hold(false);
      case "lags" -> lagging.add(node.id);
      case "upgrades" -> lagging.remove(node.id);
      case "declares" -> node.changePolicy(words[2]);
      case "restores" ->
          node.store()
              .kept()
              .restore(node.id)
              .row(node.conflicts().get(0).conflict(), false, Optional.empty());
      case "reunites" -> restoreUnit(node, words[2]);
      case "repairs" -> repair(node, words[2].split(" ", -1));
      case "donates" -> donation = node.donate();
      case "installs" -> install(cluster, node, words);
      default -> throw new IllegalArgumentException(words[1]);
    }
  }

  private void install(MergingCluster cluster, MigratingNode node, String[] words) {
    try (Donation begun = Objects.requireNonNull(donation)) {
      donation = null;
      if (words.length > 2 && !begun.step()) {
        cluster.order(named(cluster, words[2]).id);
        cluster.nodes.stream().filter(it -> it != node).forEach(MigratingNode::catchUp);
      }
      assertThat(begun.step()).as("the snapshot is complete").isTrue();
      node.install(begun.seal());
    }
  }

  private static MigratingNode named(MergingCluster cluster, String from) {
    return cluster.node(Integer.parseInt(from.substring("from ".length())));
  }

  /**
   * Applies on another thread, and commits a statement before that can move the read snapshot: the
   * test holds the snapshot's monitor meanwhile.
   */
  private static void race(MigratingNode node, Connection file, String sql) throws Exception {
    node.deliver(Integer.MAX_VALUE);
    long position = node.store().state().position();
    CompletableFuture<Void> applied;
    synchronized (StoreParts.readSnapshot(node.store())) {
      applied = CompletableFuture.runAsync(node::step);
      Awaitility.await()
          .atMost(Duration.ofMinutes(1))
          .pollInterval(Duration.ofMillis(1))
          .until(() -> node.store().state().position() > position);
      Shop.execute(file, sql);
    }
    applied.get();
  }

  /** Opens a transaction, and commits it when the applier next waits for the write lock. */
  private static void overlap(MigratingNode node, Connection file, String sql) throws Exception {
    Shop.execute(file, "BEGIN IMMEDIATE; " + sql);
    BusyHandler.setHandler(
        StoreParts.writeConnection(node.store()),
        new BusyHandler() {
          @Override
          protected int callback(int before) throws SQLException {
            Shop.execute(file, "COMMIT");
            return 1;
          }
        });
  }

  private static void repair(MigratingNode node, String[] tableAndKeys) {
    TableShape shape = new TableShape(tableAndKeys[0], false, List.of("id"), List.of());
    List<RowImage> keys =
        Stream.of(tableAndKeys)
            .skip(1)
            .map(id -> List.<SqliteValue>of(new SqliteValue.Int(Long.parseLong(id))))
            .map(key -> new RowImage(shape, key, List.of(), true, false, 0))
            .toList();
    assertThat(node.store().resend(keys)).isEqualTo(keys.size());
  }

  private static void restoreUnit(MigratingNode node, String how) {
    Conflict root =
        node.conflicts().stream()
            .map(LoggedConflict::conflict)
            .filter(it -> it.isDisplaced() || it.reason() == Conflict.Reason.DROPPED)
            .findFirst()
            .orElseThrow();
    String[] words = how.split("=| refused: ", -1);
    Map<String, SqliteValue> values =
        words[0].equals("winner")
            ? Map.of()
            : Map.of(words[0], new SqliteValue.Text(words[1].getBytes(StandardCharsets.UTF_8)));
    if (how.contains(" refused: ")) {
      assertThatThrownBy(() -> node.store().kept().restore(node.id).unit(root, values))
          .hasMessageContaining(words[words.length - 1]);
    } else {
      var unused = node.store().kept().restore(node.id).unit(root, values);
    }
  }

  private static void check(Connection file, String question) throws SQLException {
    String[] sides = question.split(" =>", -1);
    assertThat(
            Shop.read(file, sides[0]).stream()
                .map(row -> String.join(" ", row))
                .collect(Collectors.joining("; ")))
        .as(question)
        .isEqualTo(sides[1].strip());
  }

  private static void checkSame(MergingCluster cluster, String sql) throws SQLException {
    cluster.rest();
    for (int id = 2; id <= 3; id++) {
      assertThat(Shop.read(cluster.file(id), sql)).isEqualTo(Shop.read(cluster.file(1), sql));
    }
  }

  private static void checkLosers(MergingCluster cluster, String line) {
    cluster.rest();
    assertThat(
            cluster.entries().stream()
                .map(it -> it.losingOrigin() + " to " + it.winningOrigin())
                .distinct()
                .sorted()
                .collect(Collectors.joining("; ")))
        .as(line)
        .isEqualTo(line.substring("losers =>".length()).strip());
  }

  private static void checkIdentities(MergingCluster cluster) {
    cluster.rest();
    Map<List<Object>, Set<List<SqliteValue>>> images =
        cluster.nodes.stream()
            .flatMap(node -> node.conflicts().stream())
            .map(LoggedConflict::conflict)
            .collect(
                Collectors.groupingBy(
                    MergingCluster::identity,
                    Collectors.mapping(it -> it.losing().values(), Collectors.toSet())));
    assertThat(images.values()).allMatch(versions -> versions.size() == 1);
  }

  private static String text(SqliteValue key) {
    return key instanceof SqliteValue.Text text
        ? new String(text.bytes(), StandardCharsets.UTF_8)
        : String.valueOf(((SqliteValue.Int) key).value());
  }

  /** Of these nodes together, as they exchange them. */
  private static String conflicts(List<MigratingNode> nodes) {
    return nodes.stream()
        .flatMap(node -> node.conflicts().stream())
        .map(LoggedConflict::conflict)
        .map(
            it ->
                "%s %s %s%s"
                    .formatted(
                        it.reason(),
                        it.losing().table(),
                        text(it.losing().key().get(0)),
                        it.lostColumns().isEmpty() ? "" : " " + it.lostColumns()))
        .distinct()
        .sorted()
        .collect(Collectors.joining("; "));
  }
}
