package dev.marmot.sqlite.file.search;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.marmot.proto.v1.IndexState;
import dev.marmot.proto.v1.IndexState.Origin;
import dev.marmot.proto.v1.IndexStates;
import dev.marmot.proto.v1.SchemaPart;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.SchemaObject;
import dev.marmot.sqlite.file.document.DocumentHashes;
import dev.marmot.sqlite.file.document.HashTable;
import dev.marmot.sqlite.schema.IndexDeclaration;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives the search indexes of a file the content that they have on the author of a schema change,
 * or records why not. Confined to one write transaction of its connection.
 */
public final class IndexFollower {
  private static final Logger log = LoggerFactory.getLogger(IndexFollower.class);

  private final Connection connection;
  private final FileSchema schema;

  /**
   * @param schema that the file has in this transaction
   */
  public IndexFollower(Connection connection, FileSchema schema) {
    this.connection = connection;
    this.schema = schema;
  }

  /**
   * Derives the indexes that a conversion has left empty or stale, so that triggers can keep them
   * while the rows of the migration arrive.
   *
   * @param created objects that the conversion has created
   * @param thinned ids of the tables from which it has removed rows
   */
  public void converted(FileSchema before, Set<SchemaObject> created, Set<Long> thinned)
      throws SQLException {
    IndexNote.forgetDropped(connection, before, schema);
    for (SearchIndex index : SearchIndex.all(schema)) {
      Optional<SearchIndex> old =
          SearchIndex.named(before, index.name()).filter(i -> !created.contains(index.table()));
      boolean stale =
          old.filter(was -> was.definition() == index.definition()).isEmpty()
              || index.sources().stream().anyMatch(source -> thinned.contains(source.id()));
      if ((!stale && !index.isAffectedSince(before)) || !exists(index)) {
        continue;
      }
      if (old.isPresent() && index.isLocal(connection)) {
        continue; // the replicated triggers would not bring back the documents of excluded tables
      }
      IndexNote.AWAITED.remove(connection, index.key());
      IndexNote.TO_COMPARE.remove(connection, index.key());
      if (index.documents(connection).isPresent()) {
        HashTable.create(connection);
        stored(index).clear(); // what triggers gave it; the author sends all documents
        IndexNote.AWAITED.set(connection, index.key(), "");
      } else if (old.orElse(index).isWrittenDirectly()
          && (!index.hasTriggers() || hasValues(index))) {
        IndexNote note = hadReplicated(index) ? IndexNote.AWAITED : IndexNote.TO_COMPARE;
        note.set(connection, index.key(), "");
      } else {
        IndexNote.AWAITED.set(connection, index.key(), "");
        if (stale && !index.derivations().isEmpty()) {
          note(index, deriveAnyWay(index));
        }
      }
    }
    DocumentChanges.forgetEnded(connection, before, schema);
  }

  private boolean exists(SearchIndex index) throws SQLException {
    try (Query query =
        new Query(
            connection,
            "SELECT 1 FROM main.sqlite_schema WHERE name=?1 AND type='table' AND rootpage=0")) {
      return query.bind(1, index.name()).number(0) != 0;
    }
  }

  /** Whether every document that it had is on the other nodes, or in the conflict log. */
  private boolean hadReplicated(SearchIndex old) throws SQLException {
    return HashTable.hasAny(connection, old.number())
        && !HashTable.hasInherited(connection, old.number());
  }

  private boolean hasValues(SearchIndex index) throws SQLException {
    boolean rtree = index.declaration().family() == IndexDeclaration.Family.RTREE;
    String rows = stored(index).shadows().name(rtree ? "rowid" : "content");
    return Statements.number(connection, "SELECT EXISTS(SELECT 1 FROM " + rows + ")") != 0;
  }

  private StoredIndex stored(SearchIndex index) {
    return new StoredIndex(connection, "main", index);
  }

  private Optional<String> deriveAnyWay(SearchIndex index) throws SQLException {
    Optional<String> failure = Optional.empty();
    for (Origin way : index.derivations()) {
      failure = Savepoint.attempt(connection, () -> stored(index).derive(way));
      if (failure.isEmpty()) {
        break;
      }
    }
    return failure.map(reason -> "it cannot be filled here: " + reason);
  }

  /** Takes the states in a change set. Call after its rows are written. */
  public void follow(List<SchemaPart> parts) throws SQLException {
    for (SchemaPart part : parts) {
      for (IndexState state : states(part).getIndexesList()) {
        String own = IndexNote.TO_SEND.all(connection).get(state.getName());
        if (Long.toString(part.getId()).equals(own)) {
          IndexNote.TO_SEND.remove(connection, state.getName());
          IndexNote.DIFFERS.remove(connection, state.getName());
        } else {
          follow(state);
        }
      }
    }
  }

  /** Damaged bytes are the same on every node, and must not stop them all. */
  private static IndexStates states(SchemaPart part) {
    try {
      return IndexStates.parseFrom(part.getSearchIndexes());
    } catch (InvalidProtocolBufferException e) {
      log.atWarn().setCause(e).log("state of a search index is unreadable; run marmot verify");
      return IndexStates.getDefaultInstance();
    }
  }

  /**
   * The states that a snapshot has of the indexes that wait for one. Needs no lock on the file.
   *
   * @param snapshot has this schema
   */
  public List<IndexState> inspect(Connection snapshot) throws SQLException {
    Set<String> waiting = new HashSet<>(IndexNote.AWAITED.all(connection).keySet());
    waiting.addAll(IndexNote.TO_COMPARE.all(connection).keySet());
    List<SearchIndex> indexes =
        SearchIndex.all(schema).stream().filter(index -> waiting.contains(index.key())).toList();
    return IndexInspection.of(snapshot, indexes).getIndexesList();
  }

  /** Takes the state of one index, if it waits for one. */
  public void follow(IndexState state) throws SQLException {
    boolean derived = IndexNote.AWAITED.all(connection).containsKey(state.getName());
    Optional<SearchIndex> found =
        SearchIndex.named(schema, state.getName())
            .filter(index -> index.definition() == state.getDefinition());
    if (found.isEmpty()
        || !(derived || IndexNote.TO_COMPARE.all(connection).containsKey(state.getName()))) {
      return;
    }
    SearchIndex index = found.get();
    boolean replaces = derived || !hasValues(index);
    IndexNote.AWAITED.remove(connection, index.key());
    IndexNote.TO_COMPARE.remove(connection, index.key());
    Optional<TableSchema> documents = index.documents(connection);
    if (documents.isPresent()) {
      followDocuments(index, documents.get(), state);
    } else if (state.getOrigin() != Origin.LOCAL) {
      List<String> problems = new ArrayList<>();
      Savepoint.attempt(
              connection, () -> reproduce(index, state, replaces).ifPresent(problems::add))
          .ifPresent(reason -> problems.add("it cannot be filled here: " + reason));
      note(index, problems.stream().findFirst());
    }
  }

  /** Only an author of an earlier release sends more than the settings, and no documents later. */
  private void followDocuments(SearchIndex index, TableSchema table, IndexState state)
      throws SQLException {
    Optional<String> failure =
        Savepoint.attempt(
            connection,
            () -> {
              stored(index).configure(state.getSettingsList());
              if (state.getOrigin() == Origin.COPY
                  && !hasValues(index)
                  && !HashTable.hasAny(connection, table.id())) {
                stored(index).shadows().replace(state.getTablesList());
                try (DocumentHashes hashes = new DocumentHashes(connection, table)) {
                  hashes.inheritChanged();
                }
              }
            });
    note(index, failure.or(() -> Optional.of(state.getProblem()).filter(text -> !text.isEmpty())));
  }

  /** Returns why the index differs afterwards. */
  private Optional<String> reproduce(SearchIndex index, IndexState state, boolean replaces)
      throws SQLException {
    StoredIndex stored = stored(index);
    stored.configure(state.getSettingsList());
    if (matches(index, state)) {
      return Optional.empty();
    }
    if (!replaces) {
      return Optional.of("the application has written it directly here, so it is not replaced");
    }
    boolean sameRows = IndexDigest.ofSources(connection, index) == state.getSources();
    switch (state.getOrigin()) {
      case TRIGGERS, REBUILD -> stored.derive(state.getOrigin());
      case COPY -> {
        if (!sameRows) {
          return Optional.of(
              "no triggers or content table give its content, and its author's copy does not fit"
                  + " the rows here");
        }
        stored.shadows().replace(state.getTablesList());
      }
      case UNFILLED -> {
        // The application usually fills it in a later step, which no other node would see.
        log.atWarn()
            .addKeyValue("index", index.name())
            .log("search index is empty on its author and filled here; run marmot verify");
        return Optional.empty();
      }
      default -> {
        return Optional.of(state.getProblem().isEmpty() ? "update this node" : state.getProblem());
      }
    }
    // With other rows the digest must differ; the author has checked the derivation.
    return !sameRows || matches(index, state)
        ? Optional.empty()
        : Optional.of("the same rows give another content here");
  }

  private boolean matches(SearchIndex index, IndexState state) throws SQLException {
    IndexDigest digest = IndexDigest.read(connection, index);
    return digest.problem().isEmpty() && digest.value() == state.getDigest();
  }

  private void note(SearchIndex index, Optional<String> problem) throws SQLException {
    if (problem.isEmpty()) {
      IndexNote.DIFFERS.remove(connection, index.key());
    } else {
      IndexNote.DIFFERS.set(connection, index.key(), problem.get());
      log.atWarn()
          .addKeyValue("index", index.name())
          .addKeyValue("reason", problem.get())
          .log("search index differs from its author's");
    }
  }
}
