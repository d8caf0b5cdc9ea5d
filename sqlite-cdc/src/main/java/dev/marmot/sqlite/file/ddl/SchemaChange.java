package dev.marmot.sqlite.file.ddl;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * What an application changed in the schema of its file between two looks of Marmot at it. It
 * travels in the change set with the rows that were written under it. Immutable.
 *
 * @param id drawn by the author; tells this change from all others, equal ones included
 * @param base version of the schema that the author changed ({@link FileSchema#version}); where it
 *     meets another one, others changed the schema at the same time
 * @param seen order log index up to which the author's file had the rows of others
 * @param steps what was done, in the order in which it is to be done again
 * @param rewritten ids of the tables whose rows followers compute, and check by a checksum
 * @param afterSeq the author sends its change log up to this row first; 0 for no condition
 */
public record SchemaChange(
    long id, long base, long seen, List<Step> steps, List<Long> rewritten, long afterSeq) {
  public SchemaChange {
    steps = List.copyOf(steps);
    rewritten = List.copyOf(rewritten);
  }

  /** One without a checksum or a condition. */
  public SchemaChange(long id, long base, long seen, List<Step> steps) {
    this(id, base, seen, steps, List.of(), 0);
  }

  /**
   * The steps from some objects to others. Whatever comes behind an object that is new has been
   * made after it, and is told again, so that triggers fire in the same order everywhere.
   *
   * @param after with the ids that tables have in {@code before}
   */
  public static List<Step> steps(List<SchemaObject> before, List<SchemaObject> after) {
    List<Step> dropped = new ArrayList<>();
    List<Step> set = new ArrayList<>();
    int next = 0;
    for (SchemaObject old : before) {
      if (next < after.size() && after.get(next).is(old.kind(), old.name())) {
        if (!after.get(next).equals(old)) {
          set.add(new ObjectSet(after.get(next)));
        }
        next++;
      } else {
        dropped.add(new ObjectDropped(old.kind(), old.name()));
      }
    }
    after.subList(next, after.size()).forEach(object -> set.add(new ObjectSet(object)));
    return Stream.concat(dropped.stream(), set.stream()).toList();
  }

  /** Whether a schema already has the result of one of its steps. */
  public boolean repeatsPartOf(FileSchema schema) {
    return !schema.changes().contains(id)
        && steps.stream()
            .anyMatch(
                step ->
                    switch (step) {
                      case TableCreated created -> hasText(schema, created.table());
                      case TableAltered altered -> hasText(schema, altered.after());
                      case ObjectSet set -> schema.objects().contains(set.object());
                      case NumberSet set ->
                          set.number() == HeaderNumber.USER_VERSION
                              && set.value() == schema.userVersion();
                      case TableDropped dropped -> !schema.tables().containsKey(dropped.table());
                      case ObjectDropped dropped ->
                          schema.objects().stream()
                              .noneMatch(it -> it.is(dropped.kind(), dropped.name()));
                    });
  }

  private static boolean hasText(FileSchema schema, MigratedTable table) {
    MigratedTable present = schema.tables().get(table.id());
    return present != null && present.sql().equals(table.sql());
  }

  /** One thing that changed. Tables and objects are told whole, as they were and as they are. */
  public sealed interface Step {}

  /** A table is new; all its rows follow as rows. */
  public record TableCreated(MigratedTable table) implements Step {}

  /**
   * A table was altered or rebuilt: its name, text, columns or key are others.
   *
   * @param before as the author's file had it; what others changed meanwhile stays where the author
   *     changed nothing
   */
  public record TableAltered(MigratedTable before, MigratedTable after) implements Step {}

  /** A table is gone with its rows, indexes and triggers. */
  public record TableDropped(long table) implements Step {}

  /** An index, view, trigger or virtual table is new or has another text. */
  public record ObjectSet(SchemaObject object) implements Step {}

  /** An index, view, trigger or virtual table is gone. */
  public record ObjectDropped(SchemaObject.Kind kind, String name) implements Step {}

  /** One of the numbers that applications keep in the file's header. */
  public record NumberSet(HeaderNumber number, int value) implements Step {}

  /** What applications use to tell which migrations a file has seen, and whose file it is. */
  public enum HeaderNumber {
    USER_VERSION,
    APPLICATION_ID
  }
}
