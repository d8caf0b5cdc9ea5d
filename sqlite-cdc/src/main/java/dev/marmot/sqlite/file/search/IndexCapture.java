package dev.marmot.sqlite.file.search;

import dev.marmot.proto.v1.IndexState;
import dev.marmot.proto.v1.IndexStates;
import dev.marmot.proto.v1.SchemaPart;
import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.ddl.FileSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Adds the state of the search indexes that this file's schema changes affect to the change set
 * that completes their rows. Confined to the thread of the capture connection.
 */
public final class IndexCapture {
  private final Connection connection;
  private final Query toSend;
  private Map<String, String> sent = Map.of();
  private long sentUpTo;

  public IndexCapture(Connection connection) throws SQLException {
    this.connection = connection;
    this.toSend = new Query(connection, IndexNote.TO_SEND.select());
  }

  /** Notes which indexes a change of this file affects, in the transaction that records it. */
  public static void changed(Connection connection, FileSchema before, FileSchema after, long id)
      throws SQLException {
    IndexNote.forgetDropped(connection, before, after);
    DocumentChanges.forgetEnded(connection, before, after);
    DocumentChanges.logAgain(connection, before, after);
    for (SearchIndex index : SearchIndex.all(after)) {
      if (index.isAffectedSince(before)) {
        IndexNote.TO_SEND.set(connection, index.key(), Long.toString(id));
        IndexNote.AWAITED.remove(connection, index.key());
        IndexNote.TO_COMPARE.remove(connection, index.key());
      }
    }
  }

  /**
   * Adds the states if the capture leaves no rows behind. Call in its read transaction.
   *
   * @param schema empty where schema changes do not replicate
   * @param afterSeq the change log up to this row is in earlier change sets
   */
  public CapturedChanges addTo(CapturedChanges changes, Optional<FileSchema> schema, long afterSeq)
      throws SQLException {
    List<SchemaPart> states =
        changes.complete() && schema.isPresent()
            ? parts(schema.get(), afterSeq, changes.maxSeq())
            : List.of();
    return states.isEmpty()
        ? changes
        : changes.with(Stream.concat(changes.schema().stream(), states.stream()).toList());
  }

  /**
   * Parts without steps under the ids of the changes. Every schema contains those by then, so a
   * node of an older release does nothing.
   */
  private List<SchemaPart> parts(FileSchema schema, long afterSeq, long maxSeq)
      throws SQLException {
    Map<String, String> due = new TreeMap<>();
    toSend.forEach(row -> due.put(row.text(0), row.text(1)));
    due.values().removeIf(id -> !schema.changes().contains(Long.valueOf(id)));
    if (due.isEmpty() || (afterSeq >= sentUpTo && sent.entrySet().containsAll(due.entrySet()))) {
      return new ArrayList<>();
    }
    List<SearchIndex> indexes =
        SearchIndex.all(schema).stream().filter(index -> due.containsKey(index.key())).toList();
    List<SchemaPart> parts = new ArrayList<>();
    for (IndexState state : IndexInspection.of(connection, indexes).getIndexesList()) {
      parts.add(
          SchemaPart.newBuilder()
              .setId(Long.parseLong(Objects.requireNonNull(due.get(state.getName()))))
              .setSeen(Long.MAX_VALUE)
              .setSearchIndexes(IndexStates.newBuilder().addIndexes(state).build().toByteString())
              .build());
    }
    sent = due;
    sentUpTo = maxSeq;
    return parts;
  }
}
