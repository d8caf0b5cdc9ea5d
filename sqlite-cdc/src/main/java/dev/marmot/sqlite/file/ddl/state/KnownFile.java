package dev.marmot.sqlite.file.ddl.state;

import dev.marmot.sqlite.OrderedSchema;
import dev.marmot.sqlite.file.codec.SchemaCodec;
import dev.marmot.sqlite.file.ddl.ColumnDeclarations;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.SchemaChange;
import dev.marmot.sqlite.file.ddl.SchemaMerge;
import dev.marmot.sqlite.file.ddl.SchemaWords;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * What Marmot knows of a file's schema. Immutable.
 *
 * @param ordered what the order log has made of the schema up to the file's position
 * @param schema the file's own: the ordered one with the pending changes
 * @param numbers under which the hooks log the keys of a table, by its id
 * @param pending changes of this file that are not ordered yet, oldest first
 */
public record KnownFile(
    Header header,
    FileSchema ordered,
    FileSchema schema,
    Map<Long, Long> numbers,
    List<SchemaChange> pending) {
  public KnownFile {
    numbers = Map.copyOf(numbers);
    pending = List.copyOf(pending);
  }

  /** With other pending changes, which are not in its schema yet. */
  public KnownFile with(List<SchemaChange> others) {
    return new KnownFile(header, ordered, schema, numbers, others);
  }

  /** The same schema in a file in which only Marmot's own tables are others. */
  public KnownFile with(Header newHeader) {
    return new KnownFile(newHeader, ordered, schema, numbers, pending);
  }

  /** Own changes that another common schema does not contain yet. */
  public List<SchemaChange> pendingBehind(FileSchema common) {
    return pending.stream().filter(c -> !common.changes().contains(c.id())).toList();
  }

  /** What the file's schema becomes when this is the common one. */
  public FileSchema behind(FileSchema common) {
    return SchemaMerge.fold(common, pendingBehind(common)).schema();
  }

  /** What the file's schema becomes by ordered changes. */
  public FileSchema behind(OrderedSchema changes) {
    return behind(SchemaMerge.fold(ordered, decoded(changes)).schema());
  }

  /** What the file's schema becomes by a snapshot of the node that is known like this. */
  public FileSchema behind(KnownFile donor) {
    return behind(donor.ordered);
  }

  /** What ordered changes do one after the other, in words; empty for those that are here. */
  public List<String> describe(List<OrderedSchema> changes) {
    List<String> all = new ArrayList<>();
    FileSchema before = ordered;
    for (OrderedSchema change : changes) {
      List<String> words = new ArrayList<>();
      for (SchemaChange next : decoded(change)) {
        if (!schema.changes().contains(next.id())) {
          words.add(SchemaWords.of(next, before));
        }
        before = SchemaMerge.apply(next, before).schema();
      }
      all.add(String.join("; ", words));
    }
    return all;
  }

  /** Ids of the columns whose values the pending changes convert, by the id of their table. */
  public Map<Long, Set<Long>> pendingConversions() {
    Map<Long, Set<Long>> tables = new HashMap<>();
    for (SchemaChange change : pending) {
      for (SchemaChange.Step step : change.steps()) {
        if (step instanceof SchemaChange.TableAltered altered) {
          ColumnDeclarations.converted(altered.before(), altered.after())
              .forEach(
                  column ->
                      tables
                          .computeIfAbsent(altered.after().id(), id -> new HashSet<>())
                          .add(column));
        }
      }
    }
    return tables;
  }

  /** The pending changes in words. */
  public List<String> describePending() {
    List<String> words = new ArrayList<>();
    FileSchema before = ordered;
    for (SchemaChange change : pending) {
      words.add(SchemaWords.of(change, before));
      before = SchemaMerge.apply(change, before).schema();
    }
    return words;
  }

  private static List<SchemaChange> decoded(OrderedSchema changes) {
    return changes.changes().stream().map(SchemaCodec::decode).toList();
  }
}
