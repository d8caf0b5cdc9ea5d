package dev.marmot.node.cluster.start;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.marmot.proto.v1.FirstContent;
import dev.marmot.proto.v1.TableSummary;
import dev.marmot.sqlite.apply.merge.MergeCounts;
import dev.marmot.sqlite.apply.merge.MergeSource;
import dev.marmot.sqlite.file.content.InitialContent;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import java.util.Base64;
import java.util.List;
import java.util.Optional;

/**
 * What a file held when its changes began to be logged, and whether the nodes have agreed on it:
 * kept in the file itself, so that it is lost and copied together with the rows. Stateless.
 */
public final class FirstContents {
  private static final String NOTE = "first_content";

  private FirstContents() {}

  /** Nothing to compare: the rows come from the cluster, or it has begun long ago. */
  public static FirstContent taken() {
    return FirstContent.newBuilder().setTaken(true).build();
  }

  /**
   * Whether a file is bound to its cluster for good: nothing was ever replicated from or to one
   * that is not, so that its options may still change.
   */
  public static boolean bound(SqliteReplicaStore store) {
    return store.state().position() >= 0
        || read(store).filter(content -> content.getAgreed() || content.getTaken()).isPresent();
  }

  /** What the file says; empty when it says nothing. */
  public static Optional<FirstContent> read(SqliteReplicaStore store) {
    return store.meta(NOTE).map(FirstContents::parse);
  }

  private static FirstContent parse(String text) {
    try {
      return FirstContent.parseFrom(Base64.getDecoder().decode(text));
    } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
      throw new IllegalStateException(
          "cannot read the file's record of its initial content: %s; check the file with PRAGMA"
                  .formatted(e.getMessage())
              + " integrity_check, or restore it from a backup",
          e);
    }
  }

  /** Durably. */
  public static void write(SqliteReplicaStore store, FirstContent content) {
    store.meta(NOTE, text(content));
    store.sync();
  }

  /** Merges other files into this one, in one transaction with the agreement. */
  static List<MergeCounts> merge(
      SqliteReplicaStore store, List<MergeSource> sources, FirstContent agreed) {
    return store.merging().merge(agreed.getIdentity().getNodeId(), sources, NOTE, text(agreed));
  }

  private static String text(FirstContent content) {
    FirstContent kept = content.toBuilder().clearIdentity().clearSeed().build();
    return Base64.getEncoder().encodeToString(kept.toByteArray());
  }

  /** Reads what was there before changes began to be logged, and keeps that. */
  public static FirstContent begin(InitialContent reading, SqliteReplicaStore store) {
    List<TableSummary> tables =
        reading.tables().stream()
            .map(
                table ->
                    TableSummary.newBuilder()
                        .setName(table.table())
                        .setRows(table.rows())
                        .setHash(table.hash().hash())
                        .setColumns(String.join(",", table.columns()))
                        .build())
            .toList();
    FirstContent content = FirstContent.newBuilder().addAllTables(tables).build();
    write(store, content);
    return content;
  }
}
