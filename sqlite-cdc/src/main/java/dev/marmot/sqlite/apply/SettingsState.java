package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.file.bookkeeping.BookkeepingMemory;
import dev.marmot.sqlite.file.settings.ClusterSettings;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Changes the cluster's settings in an apply transaction. Confined to the applier thread. */
public final class SettingsState {
  private static final Logger log = LoggerFactory.getLogger(SettingsState.class);

  private final Connection connection;
  private final BookkeepingMemory memory;
  private Optional<ClusterSettings> changed = Optional.empty();

  SettingsState(Connection connection, BookkeepingMemory memory) {
    this.connection = connection;
    this.memory = memory;
  }

  void begin() {
    changed = Optional.empty();
  }

  /** As the commit would leave them. */
  Optional<ClusterSettings> next() {
    return changed.or(memory::settings);
  }

  /** Takes the settings of a fence, unless they are of an outdated version. */
  void change(String text) throws SQLException {
    ClusterSettings proposed;
    try {
      proposed = ClusterSettings.parse(text);
    } catch (IllegalArgumentException e) {
      log.atWarn().setCause(e).log("unreadable settings ignored"); // as on every node
      return;
    }
    if (proposed.follows(next())) {
      save(proposed);
    }
  }

  /** Takes those of the snapshot that this connection reads. */
  public void install(Connection snapshot) throws SQLException {
    Optional<ClusterSettings> theirs = ClusterSettings.load(snapshot);
    if (theirs.isPresent()) {
      save(theirs.get());
    }
  }

  private void save(ClusterSettings settings) throws SQLException {
    settings.save(connection);
    changed = Optional.of(settings);
  }

  void committed() {
    changed.ifPresent(settings -> memory.meta(ClusterSettings.KEY, settings.text()));
    changed = Optional.empty();
  }
}
