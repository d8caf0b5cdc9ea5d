package dev.marmot.sqlite.file.search;

import dev.marmot.proto.v1.IndexState;
import dev.marmot.proto.v1.IndexState.Origin;
import dev.marmot.proto.v1.IndexStates;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.SqlTokens;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * Finds out how another node can get the content of a search index. It derives the index in the
 * temporary database and compares, so it needs a read transaction and no lock.
 */
final class IndexInspection {
  /** Most bytes of shadow tables that travel in one change set. */
  static final long MOST_BYTES = 8 << 20;

  private final Connection connection;
  private final SearchIndex index;
  private final StoredIndex stored;
  private final IndexState.Builder state = IndexState.newBuilder();

  private IndexInspection(Connection connection, SearchIndex index) {
    this.connection = connection;
    this.index = index;
    this.stored = new StoredIndex(connection, "main", index);
  }

  /** The states of some indexes, which together have at most {@link #MOST_BYTES} of content. */
  static IndexStates of(Connection connection, List<SearchIndex> indexes) throws SQLException {
    IndexStates.Builder states = IndexStates.newBuilder();
    long room = MOST_BYTES;
    for (SearchIndex index : indexes) {
      IndexState state = new IndexInspection(connection, index).run(room);
      states.addIndexes(state);
      room -= state.getSerializedSize();
    }
    return states.build();
  }

  private IndexState run(long room) throws SQLException {
    state.setName(index.key()).setDefinition(index.definition());
    if (index.documents(connection).isPresent()) { // they travel as rows
      return state.addAllSettings(stored.settings()).setOrigin(Origin.LOCAL).build();
    }
    if (index.isLocal(connection)) {
      return state.setOrigin(Origin.LOCAL).build();
    }
    Savepoint.attempt(connection, () -> inspect(room))
        .ifPresent(reason -> state.setProblem("its author cannot read it: " + reason));
    return state.build();
  }

  private void inspect(long room) throws SQLException {
    state
        .addAllSettings(stored.settings())
        .setDigest(IndexDigest.of(stored))
        .setSources(IndexDigest.ofSources(connection, index));
    for (Origin way : index.derivations()) {
      if (isGivenBy(copy -> copy.derive(way))) {
        state.setOrigin(way);
        return;
      }
    }
    if (!index.derivations().isEmpty() && isGivenBy(copy -> {})) {
      state.setOrigin(Origin.UNFILLED);
    } else if (stored.shadows().bytes() <= room) {
      state.addAllTables(stored.shadows().read()).setOrigin(Origin.COPY);
    } else {
      state.setProblem(
          "no triggers or content table give its content, and more than %d MiB are not copied"
              .formatted(MOST_BYTES >> 20));
    }
  }

  private interface Filling {
    void fill(StoredIndex copy) throws SQLException;
  }

  /** Whether a new index that is filled so equals the stored one. One that fails does not. */
  private boolean isGivenBy(Filling filling) throws SQLException {
    long[] digest = {0};
    Optional<String> failure =
        Savepoint.trial(
            connection,
            () -> {
              StoredIndex copy = createCopy();
              filling.fill(copy);
              digest[0] = IndexDigest.of(copy);
            });
    return failure.isEmpty() && digest[0] == state.getDigest();
  }

  /** It has the same name, which triggers then find in the temporary database first. */
  private StoredIndex createCopy() throws SQLException {
    Optional<String> content = index.declaration().external();
    if (content.isPresent()) {
      // An index reads its content from its own database.
      boolean rowid =
          index.sources().stream()
              .filter(source -> Sql.fold(source.name()).equals(Sql.fold(content.get())))
              .anyMatch(source -> SearchIndex.hasRowid(source) && source.column("rowid").isEmpty());
      Statements.execute(
          connection,
          "CREATE TEMP VIEW %1$s AS SELECT *%2$s FROM main.%1$s"
              .formatted(Sql.quote(content.get()), rowid ? ",rowid AS rowid" : ""));
    }
    String sql = index.table().sql();
    int name = SqlTokens.of(sql).get(3).start();
    Statements.execute(connection, sql.substring(0, name) + "temp." + sql.substring(name));
    StoredIndex copy = new StoredIndex(connection, "temp", index);
    copy.configure(state.getSettingsList());
    return copy;
  }
}
