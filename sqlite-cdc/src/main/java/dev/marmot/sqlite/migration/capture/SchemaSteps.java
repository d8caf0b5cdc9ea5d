package dev.marmot.sqlite.migration.capture;

import com.google.common.collect.Sets;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.SchemaChange.HeaderNumber;
import dev.marmot.sqlite.file.ddl.SchemaChange.NumberSet;
import dev.marmot.sqlite.file.ddl.SchemaChange.ObjectDropped;
import dev.marmot.sqlite.file.ddl.SchemaChange.ObjectSet;
import dev.marmot.sqlite.file.ddl.SchemaChange.Step;
import dev.marmot.sqlite.file.ddl.SchemaChange.TableAltered;
import dev.marmot.sqlite.file.ddl.SchemaChange.TableCreated;
import dev.marmot.sqlite.file.ddl.SchemaChange.TableDropped;
import dev.marmot.sqlite.file.ddl.SchemaObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** The steps from one schema to the next, in an order in which they can be done. Pure. */
final class SchemaSteps {
  private SchemaSteps() {}

  /** Steps for all that differs; none when nothing does. */
  static List<Step> between(FileSchema before, FileSchema after) {
    List<Step> steps = new ArrayList<>();
    Set<SchemaObject> staying =
        Sets.intersection(Set.copyOf(before.objects()), Set.copyOf(after.objects()));
    for (SchemaObject object : before.objects()) {
      // With its table an object goes by itself.
      boolean stands = object.table() == 0 || after.tables().containsKey(object.table());
      if (stands
          && !staying.contains(object)
          && after.objects().stream().noneMatch(o -> o.is(object.kind(), object.name()))) {
        steps.add(new ObjectDropped(object.kind(), object.name()));
      }
    }
    for (long table : before.tables().keySet()) {
      if (!after.tables().containsKey(table)) {
        steps.add(new TableDropped(table));
      }
    }
    for (MigratedTable table : after.tables().values()) {
      MigratedTable was = before.tables().get(table.id());
      if (was == null) {
        steps.add(new TableCreated(table));
      } else if (!was.equals(table)) {
        steps.add(new TableAltered(was, table));
      }
    }
    for (SchemaObject object : after.objects()) {
      if (!staying.contains(object)) {
        steps.add(new ObjectSet(object));
      }
    }
    if (before.userVersion() != after.userVersion()) {
      steps.add(new NumberSet(HeaderNumber.USER_VERSION, after.userVersion()));
    }
    if (before.applicationId() != after.applicationId()) {
      steps.add(new NumberSet(HeaderNumber.APPLICATION_ID, after.applicationId()));
    }
    return steps;
  }
}
