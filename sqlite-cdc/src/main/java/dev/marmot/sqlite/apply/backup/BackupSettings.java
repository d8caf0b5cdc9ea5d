package dev.marmot.sqlite.apply.backup;

import dev.marmot.sqlite.WriterTerm;
import dev.marmot.sqlite.capture.patch.MergePolicy;
import dev.marmot.sqlite.capture.patch.PolicyRule;
import dev.marmot.sqlite.file.bookkeeping.Bookkeeping;
import dev.marmot.sqlite.file.bookkeeping.StoredTerm;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.settings.ClusterSettings;
import dev.marmot.sqlite.file.settings.SharedOptions;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The merge policy and the settings that go with a backup. A restored database keeps them in {@code
 * __marmot_backup} for the cluster that begins with it, unless they are the defaults. Immutable.
 *
 * @param options those that differ from their defaults, as on the command line
 */
public record BackupSettings(MergePolicy policy, Map<String, String> options) {
  public static final BackupSettings DEFAULT = new BackupSettings(MergePolicy.MERGE, Map.of());
  private static final String POLICY = "policy";
  private static final Duration LOCK_WAIT = Duration.ofSeconds(5);

  public BackupSettings {
    policy = new MergePolicy(0, policy.rules());
    options = Collections.unmodifiableMap(new TreeMap<>(options));
  }

  /** Of a backup, a restored database, or a copy of a node's file. */
  public static BackupSettings of(Path database) {
    DatabaseFile file = new DatabaseFile(database, LOCK_WAIT);
    try (Connection connection = file.connectReadOnly()) {
      if (Bookkeeping.exists(connection)) {
        return ofReplica(connection);
      }
      return Statements.number(
                  connection,
                  "SELECT count(*) FROM main.sqlite_schema WHERE name='__marmot_backup'")
              == 0
          ? DEFAULT
          : Statements.text(
                  connection, "SELECT value FROM main.__marmot_backup WHERE key='settings'")
              .map(BackupSettings::parse)
              .orElse(DEFAULT);
    } catch (SQLException e) {
      throw file.explained("read", e);
    }
  }

  /** Of a file with Marmot's tables. */
  public static BackupSettings ofReplica(Connection connection) throws SQLException {
    Optional<String> replayed =
        Statements.text(
            connection, "SELECT value FROM main.__marmot_meta WHERE key='backup_settings'");
    if (replayed.isPresent()) {
      return parse(replayed.get());
    }
    Map<String, String> options =
        ClusterSettings.load(connection)
            .map(ClusterSettings::options)
            .orElse(SharedOptions.DEFAULT)
            .byOption();
    options.entrySet().removeAll(SharedOptions.DEFAULT.byOption().entrySet());
    WriterTerm term = StoredTerm.load(connection);
    if (term.hasPrimary()) {
      options.put("writers", "primary");
    }
    if (term.standbyWrites()) {
      options.put("standby-writes", "replicate");
    }
    return new BackupSettings(MergePolicy.load(connection).orElse(MergePolicy.MERGE), options);
  }

  /** The same with further rules, unless an operator has chosen the policy. */
  public BackupSettings with(List<PolicyRule> rules) {
    return policy.equals(MergePolicy.MERGE)
        ? new BackupSettings(policy.changed(rules, List.of()), options)
        : this;
  }

  public String text() {
    Map<String, String> fields = new TreeMap<>(options);
    fields.put(POLICY, policy.text());
    return ClusterSettings.encode(fields);
  }

  /** Reads a {@link #text}. A backup may come from anywhere, so it cannot set any other option. */
  public static BackupSettings parse(String text) {
    Map<String, String> fields = ClusterSettings.decode(text);
    MergePolicy policy = MergePolicy.parse(fields.getOrDefault(POLICY, ""));
    fields
        .keySet()
        .removeIf(
            name ->
                !name.matches("writers|standby-writes")
                    && !SharedOptions.DEFAULT.byOption().containsKey(name));
    return new BackupSettings(policy, fields);
  }

  /** For the operator; none for the defaults. */
  public List<String> words() {
    return Stream.concat(
            policy.rules().stream()
                .filter(rule -> !MergePolicy.MERGE.rules().contains(rule))
                .map("the rule `%s`"::formatted),
            options.entrySet().stream().map(it -> "--" + it.getKey() + " " + it.getValue()))
        .toList();
  }

  /** Writes them into a file without Marmot's tables. */
  void leaveIn(Path database) {
    if (!equals(DEFAULT)) {
      write(database, "__marmot_backup", "settings");
    }
  }

  /** Overrides those of a snapshot that is being restored. */
  public void replaceIn(Path snapshot) {
    write(snapshot, "__marmot_meta", "backup_settings");
  }

  private void write(Path database, String table, String key) {
    DatabaseFile file = new DatabaseFile(database, LOCK_WAIT);
    try (Connection connection = file.connect()) {
      Statements.execute(
          connection,
          "CREATE TABLE IF NOT EXISTS "
              + table
              + "(key TEXT PRIMARY KEY, value TEXT) WITHOUT ROWID");
      try (Query query = new Query(connection, "REPLACE INTO " + table + " VALUES(?1,?2)")) {
        query.bind(1, key).bind(2, text()).update();
      }
    } catch (SQLException e) {
      throw file.explained("write", e);
    }
  }
}
