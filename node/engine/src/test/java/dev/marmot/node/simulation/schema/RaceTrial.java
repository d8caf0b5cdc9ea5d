package dev.marmot.node.simulation.schema;

import static dev.marmot.node.simulation.schema.RaceValues.text;

import com.google.common.base.Splitter;
import com.google.common.base.Throwables;
import com.google.common.collect.HashMultimap;
import com.google.common.collect.SetMultimap;
import com.google.common.collect.Sets;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.sqlite.Conflict;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.file.db.SqliteError;
import dev.marmot.sqlite.file.db.Statements;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Races of three applications over one generated schema. The oracle is what the applications have
 * done to their own files. Confined to the test's thread.
 */
final class RaceTrial implements AutoCloseable {
  private static final int LEAST_ROWS = 5;
  private static final Set<Conflict.Reason> LOST_INSERT =
      Set.of(Conflict.Reason.INSERTED_TWICE, Conflict.Reason.DISPLACED);

  private final List<RaceTable> tables = new ArrayList<>();

  /** By table, the rule under which its last writer wins; the other tables merge. */
  private final Map<String, String> whole = new TreeMap<>();

  private final Random random;
  private final String policy;

  /** Whether it has tiny limits, schema changes and unusual tables. */
  private final boolean rich;

  private final Limits limits;
  private RaceValues values;
  private RaceDeletes deletes = new RaceDeletes(tables);
  private boolean migrated;
  private final MergingCluster cluster;

  private long born = 1;

  /** The conflict entries of earlier races. A pending write is logged at any free position. */
  private final Set<List<Object>> earlier = new HashSet<>();

  // Of the present race; rows are named by their column born.
  private final List<String> steps = new ArrayList<>();
  private final Set<String> inserted = new HashSet<>();
  private final Set<String> deleted = new HashSet<>();
  private final Map<String, Long> increments = new HashMap<>();

  /** The versions that applications have written, and those that they have replaced or deleted. */
  private final Set<Version> written = new HashSet<>();

  private final Set<Version> replaced = new HashSet<>();

  /** By row, the parents that it has had in an application's file. */
  private final SetMultimap<String, String> parents = HashMultimap.create();

  /** By node and table, the ids that the file has had when its application wrote. */
  private final Map<List<Object>, Set<String>> ids = new HashMap<>();

  private final long[] keys = new long[3];

  private final NewestNotes notes = new NewestNotes();

  /** A race has ended wrongly. */
  static final class Failure extends AssertionError {
    private static final long serialVersionUID = 1L;

    final String kind;

    Failure(String kind, String story, @Nullable Throwable cause) {
      super(kind + "\n" + story, cause);
      this.kind = kind;
    }
  }

  /**
   * @param historyBytes heap for key histories and for the collections of a decision
   */
  private record Limits(int partRows, int windowKeys, long historyBytes, int bound) {
    static final Limits LARGE =
        new Limits(MigratingNode.MANY_ROWS, 100_000, 32 << 20, Integer.MAX_VALUE);

    static Limits draw(Random random) {
      return new Limits(
          RaceTable.any(random, List.of(2, 2, 3, LARGE.partRows)),
          RaceTable.any(random, List.of(1, 5, 5, LARGE.windowKeys)),
          RaceTable.any(random, List.of(0L, 2_000L, 20_000L, LARGE.historyBytes)),
          RaceTable.any(random, List.of(1, 1, 3, LARGE.bound)));
    }

    MigratingNode of(MigratingNode node) {
      return node.withParts(partRows)
          .withWindow(windowKeys, ProtocolRules.ALL.maxWindowKeys())
          .withHistoryBytes(historyBytes)
          .withMaxBound(bound);
    }
  }

  /**
   * @param text its quoted values, with commas between them
   */
  record Row(String table, String text, long counter, String parent, Version version) {}

  /** The two columns of a row that no constraint uses, so that no undo concerns them. */
  record Version(String table, String name, String note, long counter) {}

  RaceTrial(Path place, long seed, Set<ProtocolRules.Rule> leftOut) throws SQLException {
    this.random = new Random(new SplittableRandom(seed).nextLong());

    rich = seed % 9 != 0;
    for (int i = 1 + random.nextInt(3); i > 0; i--) {
      tables.add(RaceTable.generate(random, tables, rich));
    }
    if (seed % 3 == 2) {
      whole.put(RaceTable.any(random, tables).name(), "overwrite");
      for (RaceTable table : tables) {
        whole.compute(
            table.name(),
            (name, rule) ->
                RaceTable.any(random, Arrays.asList(rule, rule, "overwrite", "disposable")));
      }
    }
    policy =
        Stream.of(
                tables.stream().filter(this::counts).map(it -> "counter " + it.name() + ".n"),
                whole.entrySet().stream().map(it -> it.getValue() + " " + it.getKey()),
                Stream.of("keep *").filter(it -> seed % 8 == 1))
            .flatMap(rules -> rules)
            .collect(Collectors.joining("; "));
    limits = rich ? Limits.draw(random) : Limits.LARGE;
    cluster =
        new MergingCluster(
            place,
            schema(),
            random,
            node ->
                limits
                    .of(seed % 4 == 0 ? node : node.withKeyBlocks())
                    .without(leftOut)
                    .withMerging(policy, Set.of()));
    values = new RaceValues(tables, cluster.file(1));
    if (seed % 2 == 1) {
      cluster.skewClocks(new Random(seed));
    }
  }

  private boolean counts(RaceTable table) {
    return table.counts() && !whole.containsKey(table.name());
  }

  private boolean isDisposable(String table) {
    return "disposable".equals(whole.get(table));
  }

  private String schema() {
    return tables.stream().map(RaceTable::sql).collect(Collectors.joining());
  }

  /** Plays one race on the rows that the last one has left. */
  void race() throws SQLException {
    ids.clear();
    fill();
    Map<String, Row> before = rows(cluster.file(1));
    long start = cluster.node(1).store().state().position();
    values = new RaceValues(tables, cluster.file(1));
    steps.clear();
    migrated = false;
    inserted.clear();
    deleted.clear();
    increments.clear();
    written.clear();
    replaced.clear();
    parents.clear();
    notes.clear();
    deletes = new RaceDeletes(tables);
    before.forEach(this::saw);
    Arrays.fill(keys, born);
    born += 100;
    try {
      for (int left = 8 + random.nextInt(24); left > 0; left--) {
        step(1 + random.nextInt(3));
      }

      cluster.rest();
      var unused = cluster.converged(tables.stream().map(RaceTable::name).toList());
      judge(before);
    } catch (AssertionError | RuntimeException e) {
      String kind =
          e instanceof Failure known
              ? known.kind
              : e instanceof AssertionError
                  ? "no equal files"
                  : Throwables.getStackTraceAsString(e).lines().limit(4).toList().toString();
      throw new Failure(kind, story(before, start) + e.getMessage(), e);
    }
  }

  private void fill() throws SQLException {
    long first = born;
    for (RaceTable table : tables) {
      String count = "SELECT count(*) FROM " + table.name();
      for (int i = 0;
          i < 3 * LEAST_ROWS && Statements.number(cluster.file(1), count) < LEAST_ROWS;
          i++) {
        keys[0] = born++;
        commit(1, table.insert(random, choices(1, table)));
      }
    }
    if (born > first) {
      cluster.rest();
    }
  }

  private void step(int id) throws SQLException {
    MigratingNode node = cluster.node(id);
    int choice = random.nextInt(100);
    if (choice == 0 && rich) {
      migrate(id);
    } else if (choice < 45) {
      write(id);
    } else if (choice < 68) {
      steps.add(id + " sends");
      cluster.order(id);
    } else if (choice < 72) {
      steps.add(id + " proposes");
      cluster.send(id);
    } else if (choice < 73) {
      steps.add(id + " stops\n" + id + " starts");
      node.kill();
      node.start();
    } else if (choice < 77) {
      int donor = 1 + (id + random.nextInt(2)) % 3;
      steps.add("%1$d sends\n%1$d applies\n%1$d donates\n%2$d installs".formatted(donor, id));
      cluster.order(donor);
      cluster.node(donor).catchUp();
      if (node.install(cluster.node(donor))) {
        expect(orphans(cluster.file(id)).isEmpty(), "an orphan after a snapshot", id);
      }
    } else {
      steps.add(id + " applies");
      long logged = node.store().newestSeq();
      node.catchUp();
      // A schema change is logged, and has pending rows resent in its columns.
      expect(migrated || node.store().newestSeq() == logged, "a write of Marmot's own", id);
      expect(orphans(cluster.file(id)).isEmpty(), "an orphan in a file", id);
    }
  }

  private void migrate(int id) throws SQLException {
    RaceTable table = RaceTable.any(random, tables);
    String sql = table.migrate(random, born++);
    long millis = cluster.time.millis(id);
    if (commit(id, sql)) {
      migrated = true;
      Map<String, Row> rows = rows(cluster.file(id));
      noteWrites(
          id, millis, rows, rows, it -> sql.contains("UPDATE") && it.table().equals(table.name()));
      steps.add(id + " runs BEGIN; " + sql + "; COMMIT");
    }
  }

  private RaceTable.Choices choices(int id, RaceTable table) throws SQLException {
    Connection file = cluster.file(id);
    List<String> present = column(file, "SELECT quote(id) FROM " + table.name());
    Set<String> had = ids.computeIfAbsent(List.of(id, table.name()), it -> new TreeSet<>());
    had.addAll(present);
    return new RaceTable.Choices(
        column(file, "SELECT born FROM %s ORDER BY 1".formatted(table.name())),
        table.parent().isEmpty()
            ? List.of()
            : column(
                file,
                "SELECT quote(%s) FROM %s ORDER BY 1".formatted(table.target(), table.parent())),
        had.stream().filter(it -> !present.contains(it)).toList(),
        keys[id - 1],
        born++);
  }

  private static List<String> column(Connection file, String query) throws SQLException {
    return Shop.read(file, query).stream().map(row -> row.get(0)).toList();
  }

  private void write(int id) throws SQLException {
    Map<String, Row> before = rows(cluster.file(id));
    String sql = "";
    for (int i = random.nextInt(4) == 0 ? 2 : 1; i > 0; i--) {
      RaceTable table = RaceTable.any(random, tables);
      RaceTable.Choices choices = choices(id, table);
      String one = table.write(random, choices);
      keys[id - 1] += one.matches("(?s).*[=(]" + choices.key() + ",.*") ? 1 : 0;
      sql += (sql.isEmpty() ? "" : "; ") + one;
    }
    long millis = cluster.time.millis(id);
    Set<RaceValues.Value> former = values.read(cluster.file(id));
    if (commit(id, sql)) {
      values.committed(former, values.read(cluster.file(id)));
      steps.add(id + " runs BEGIN; " + sql + "; COMMIT");
      Map<String, Row> after = rows(cluster.file(id));
      before.keySet().stream().filter(it -> !after.containsKey(it)).forEach(deleted::add);
      after.keySet().stream().filter(it -> !before.containsKey(it)).forEach(inserted::add);
      before.forEach(deletes::saw);
      after.forEach(this::saw);
      deletes.deleted(id, Sets.difference(before.keySet(), after.keySet()));
      String committed = sql;
      noteWrites(
          id,
          millis,
          before,
          after,
          it -> committed.matches("(?s).*born=" + it.version().name() + "\\b.*"));
      written.addAll(Sets.difference(versions(after), versions(before)));
      replaced.addAll(Sets.difference(versions(before), versions(after)));
      after.forEach(
          (name, row) ->
              increments.merge(
                  name, row.counter() - before.getOrDefault(name, row).counter(), Long::sum));
    }
  }

  private void saw(String name, Row row) {
    parents.put(name, row.parent());
    deletes.saw(name, row);
  }

  /** A statement also writes a row if it leaves its values as they are. */
  private void noteWrites(
      int id, long millis, Map<String, Row> before, Map<String, Row> after, Predicate<Row> named) {
    after.forEach(
        (name, row) -> {
          Row old = before.getOrDefault(name, row);
          if (!row.equals(before.get(name)) || named.test(row)) {
            notes.wrote(
                new NewestNotes.Write(
                    name,
                    id,
                    millis,
                    old.version().note(),
                    row.version().note(),
                    Set.of(key(row), code(row))));
          }
        });
  }

  private static List<String> code(Row row) {
    return List.of(
        row.table(),
        "code",
        Splitter.on(',').splitToList(row.text()).get(2).toLowerCase(Locale.ROOT));
  }

  private List<String> key(Row row) {
    boolean composite =
        tables.stream()
            .anyMatch(it -> it.name().equals(row.table()) && it.key() == RaceTable.Key.COMPOSITE);
    return Splitter.on(',')
        .splitToList(row.table() + ',' + row.text())
        .subList(0, composite ? 3 : 2);
  }

  private static Set<Version> versions(Map<String, Row> rows) {
    return rows.values().stream().map(Row::version).collect(Collectors.toSet());
  }

  /** False if a constraint or an index's expression refuses it. */
  @CanIgnoreReturnValue
  private boolean commit(int id, String sql) throws SQLException {
    try {
      Shop.execute(cluster.file(id), "BEGIN; " + sql + "; COMMIT");
      return true;
    } catch (SQLException e) {
      if (!SqliteError.breaksConstraint(e)
          && !String.valueOf(e.getMessage()).contains("integer overflow")) {
        throw e;
      }
      Shop.execute(cluster.file(id), "ROLLBACK");
      return false;
    }
  }

  private Map<String, Row> rows(Connection file) throws SQLException {
    Map<String, Row> rows = new LinkedHashMap<>();
    for (RaceTable table : tables) {
      String parent =
          table.parent().isEmpty()
              ? "NULL"
              : "(SELECT born FROM %s WHERE %s=c.ref%s)"
                  .formatted(
                      table.parent(),
                      table.target(),
                      table.link().used() ? " AND live=c.live" : "");
      for (List<String> row :
          Shop.read(
              file,
              "SELECT born, format('%%Q,%%Q,%%Q,%%d,%%d,%%d,%%s,%%d', id, ref, code, place, live, n, quote(note), born), n, %s, quote(note) FROM %s c"
                  .formatted(parent, table.name()))) {
        long counter = Long.parseLong(row.get(2));
        Version version = new Version(table.name(), row.get(0), row.get(4), counter);
        Row one = new Row(table.name(), row.get(1), counter, String.valueOf(row.get(3)), version);
        expect(rows.put(row.get(0), one) == null, "a doubled row", row.get(0));
      }
    }
    return rows;
  }

  private static List<List<String>> orphans(Connection file) throws SQLException {
    return Shop.read(file, "PRAGMA foreign_key_check");
  }

  private void judge(Map<String, Row> before) throws SQLException {
    Map<String, Row> after = rows(cluster.file(1));
    List<Conflict> entries = newEntries();
    before.forEach(
        (name, row) ->
            expect(after.containsKey(name) || isDeleted(name, before), "an old row removed", name));
    expect(orphans(cluster.file(1)).isEmpty(), "an orphan stays", "");
    for (Version version : written) {
      String name = version.name();
      expect(
          !inserted.contains(name)
              || isDisposable(version.table())
              || after.containsKey(name)
              || deleted.contains(name)
              || !logged(entries, name).isEmpty(),
          "a new row lost without an entry",
          name);
    }
    List<String> counted = tables.stream().filter(this::counts).map(RaceTable::name).toList();
    after.forEach(
        (name, row) -> {
          long sum =
              (before.containsKey(name) ? before.get(name).counter() : 0)
                  + increments.getOrDefault(name, 0L);
          boolean lost =
              deleted.contains(name)
                  || !counted.contains(row.table())
                  || logged(entries, name).stream().anyMatch(RaceTrial::hasCounter);
          expect(
              row.counter() == sum || lost,
              "a wrong counter",
              name + " lacks " + (sum - row.counter()));
        });
    judgeValues(entries);
    judgeFirstClaims(after, entries);
    judgeDeletes(after, entries);
    judgeNotes(after, entries);
    judgeMovedRows(before, after, entries);
    judgeWholeRows(versions(before), versions(after), entries);
    entries.forEach(it -> earlier.add(MergingCluster.identity(it)));
  }

  /** A parent that is in use is deleted only by a cascade, and a delete that has lost is logged. */
  private void judgeDeletes(Map<String, Row> after, List<Conflict> entries) throws SQLException {
    after.forEach(deletes::saw);
    for (Row row : deletes.undoneSilently(after, entries)) {
      expect(isDisposable(row.table()), "a delete lost without an entry", row);
    }
    List<String> used = deletes.ofUsedParents(cluster.file(1), after.keySet(), entries);
    expect(used.isEmpty(), "a parent in use is deleted", used);
  }

  /** A value belongs to the newest write. */
  private void judgeNotes(Map<String, Row> after, List<Conflict> entries) {
    for (Conflict entry : entries) {
      if (entry.reason() == Conflict.Reason.OVERWRITTEN
          && (entry.lostColumns().isEmpty() || entry.lostColumns().contains("note"))) {
        String name = text(entry.losing(), "born");
        String note = text(entry.losing(), "note");
        boolean overwrites = whole.containsKey(entry.losing().table());
        expect(
            deleted.contains(name)
                || notes.mayLose(
                    name, note, overwrites, overwrites || entry.lostColumns().isEmpty()),
            "a note overwritten by no newer write",
            name);
        // The entry of a whole row names the node that wrote any of its columns last.
        expect(
            overwrites
                || entry.lostColumns().isEmpty()
                || notes.mayBeOf(note, entry.losingOrigin()),
            "a note logged under another node",
            name);
      }
    }
    after.forEach(
        (name, row) -> {
          for (String note : notes.unreplaced(name)) {
            expect(
                isDisposable(row.table())
                    || note.equals(row.version().note())
                    || deleted.contains(name)
                    || logged(entries, name).stream()
                        .anyMatch(it -> text(it.losing(), "note").equals(note)),
                "a note lost without an entry",
                name);
          }
        });
  }

  /** An update follows its row to another key. */
  private void judgeMovedRows(
      Map<String, Row> before, Map<String, Row> after, List<Conflict> entries) {
    for (Conflict entry : entries) {
      if (entry.reason() == Conflict.Reason.DELETED && !entry.lostColumns().isEmpty()) {
        String name = text(entry.losing(), "born");
        expect(
            !before.containsKey(name) || !after.containsKey(name) || isDeleted(name, before),
            "an update lost, although nobody has deleted its row",
            name);
      }
    }
  }

  /** Marmot invents no value, and every write that has lost is in the log. */
  private void judgeValues(List<Conflict> entries) throws SQLException {
    Set<RaceValues.Value> after = values.read(cluster.file(1));
    expect(values.invented(after).isEmpty(), "an invented value", values.invented(after));
    List<List<String>> strays = values.backfilledFromOthers(cluster.file(1));
    expect(strays.isEmpty(), "a backfill has reached another row", strays);
    for (RaceValues.Value lost : values.lost(after, entries)) {
      expect(isDisposable(lost.table()), "a write lost without an entry", lost);
    }
  }

  /** The children of an insert that has lost do not pass to a stranger. */
  private void judgeFirstClaims(Map<String, Row> after, List<Conflict> entries) {
    Set<String> lost =
        entries.stream()
            .filter(
                it -> LOST_INSERT.contains(it.reason()) && !whole.containsKey(it.losing().table()))
            .map(it -> text(it.losing(), "born"))
            .collect(Collectors.toSet());
    after.forEach(
        (name, row) ->
            expect(
                Collections.disjoint(parents.get(name), lost)
                    || parents.containsEntry(name, row.parent())
                    || row.text().matches("[^,]*,(NULL|'1'),.*"), // cleared, or the default
                "a child has passed to another parent",
                name));
  }

  /** Where the last writer wins, no row is a mix of two writes, and the loser is logged. */
  private void judgeWholeRows(Set<Version> before, Set<Version> after, List<Conflict> entries) {
    for (Version row : after) {
      expect(
          !whole.containsKey(row.table()) || before.contains(row) || written.contains(row),
          "a whole row that nobody wrote",
          row);
    }
    for (Version row : written) {
      expect(
          !"overwrite".equals(whole.get(row.table()))
              || after.contains(row)
              || replaced.contains(row)
              || logged(entries, row.name()).stream().anyMatch(it -> shows(it.losing(), row)),
          "a whole row lost without an entry",
          row);
    }
    entries.forEach(
        it -> expect(!isDisposable(it.losing().table()), "an entry of a disposable row", it));
  }

  private static boolean shows(RowImage image, Version version) {
    return text(image, "note").equals(version.note())
        && text(image, "n").equals(String.valueOf(version.counter()));
  }

  private List<Conflict> newEntries() {
    return cluster.entries().stream()
        .filter(it -> !earlier.contains(MergingCluster.identity(it)))
        .toList();
  }

  /** An update is lost with its increments if its row has got another key meanwhile. */
  private static boolean hasCounter(Conflict entry) {
    return entry.losing().edit().isPatch()
        ? entry.lostColumns().contains("n")
        : entry.reason() != Conflict.Reason.ORPHANED
            && entry.reason() != Conflict.Reason.RENUMBERED;
  }

  /** Whether an application has deleted the row or one of the rows above it. */
  private boolean isDeleted(String name, Map<String, Row> rows) {
    String row = name;
    for (int i = 0; i < rows.size() && rows.containsKey(row) && !deleted.contains(row); i++) {
      row = rows.get(row).parent();
    }
    return deleted.contains(row);
  }

  private static List<Conflict> logged(List<Conflict> entries, String name) {
    return entries.stream()
        .filter(it -> !it.losing().tombstone())
        .filter(it -> text(it.losing(), "born").equals(name))
        .toList();
  }

  private static void expect(boolean holds, String kind, Object where) {
    if (!holds) {
      throw new Failure(kind, String.valueOf(where), null);
    }
  }

  /** In the words of {@code merge-rules.txt}, with what each node has in the end. */
  private String story(Map<String, Row> before, long start) throws SQLException {
    StringBuilder story =
        new StringBuilder(limits + "\n" + schema() + "1 declares " + policy + "\n");
    before
        .values()
        .forEach(
            row -> story.append("INSERT INTO %s VALUES(%s);\n".formatted(row.table(), row.text())));
    for (int id = 1; id <= 3; id++) {
      story.append(
          "%d drifts %d\n".formatted(id, cluster.time.millis(id) - cluster.time.millis(0)));
    }
    steps.forEach(step -> story.append(step).append('\n'));
    for (int id = 1; id <= 3; id++) {
      story
          .append(cluster.describe(id, tables.stream().map(RaceTable::name).toList()))
          .append('\n');
    }
    cluster.describeLog(start).forEach(it -> story.append(it).append('\n'));
    newEntries()
        .forEach(
            it ->
                story.append(
                    "%s %s %s %s of %s at %d\n"
                        .formatted(
                            it.reason(),
                            it.losing().table(),
                            SerialOracle.texts(it.losing().key()),
                            it.lostColumns(),
                            SerialOracle.texts(it.losing().values()),
                            it.position())));
    return story.toString();
  }

  @Override
  public void close() throws SQLException {
    cluster.close();
  }
}
