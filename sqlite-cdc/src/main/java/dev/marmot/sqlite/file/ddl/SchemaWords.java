package dev.marmot.sqlite.file.ddl;

import dev.marmot.sqlite.file.ddl.SchemaChange.NumberSet;
import dev.marmot.sqlite.file.ddl.SchemaChange.ObjectDropped;
import dev.marmot.sqlite.file.ddl.SchemaChange.ObjectSet;
import dev.marmot.sqlite.file.ddl.SchemaChange.Step;
import dev.marmot.sqlite.file.ddl.SchemaChange.TableAltered;
import dev.marmot.sqlite.file.ddl.SchemaChange.TableCreated;
import dev.marmot.sqlite.file.ddl.SchemaChange.TableDropped;
import dev.marmot.sqlite.file.ddl.SchemaObject.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

/** Says in a few words what a schema change does. Pure functions. */
public final class SchemaWords {
  /** Enough for any migration that a person would read. */
  private static final int MOST = 4_000;

  private SchemaWords() {}

  /**
   * All steps of a change on one line.
   *
   * @param before the schema that it changes: it tells the names of what is dropped
   */
  public static String of(SchemaChange change, FileSchema before) {
    StringBuilder text = new StringBuilder();
    int told = 0;
    for (Step step : change.steps()) {
      String words = of(step, before);
      if (text.length() + words.length() > MOST) {
        int more = change.steps().size() - told;
        return text.append(told == 0 ? "" : "; ")
            .append("and ")
            .append(more)
            .append(" more")
            .toString();
      }
      text.append(told == 0 ? "" : "; ").append(words);
      told++;
    }
    return text.toString();
  }

  private static String of(Step step, FileSchema before) {
    if (step instanceof TableCreated created) {
      return "create table "
          + created.table().name()
          + created.table().columns().stream()
              .map(MigratedColumn::name)
              .collect(Collectors.joining(", ", "(", ")"));
    } else if (step instanceof TableAltered altered) {
      return "alter table " + altered.before().name() + ": " + difference(altered);
    } else if (step instanceof TableDropped dropped) {
      return Optional.ofNullable(before.tables().get(dropped.table()))
          .map(table -> "drop table " + table.name())
          .orElse("drop a table that is gone");
    } else if (step instanceof ObjectSet set) {
      SchemaObject object = set.object();
      boolean there = before.objects().stream().anyMatch(o -> o.is(object.kind(), object.name()));
      return (there ? "change " : "create ") + words(object.kind()) + " " + object.name();
    } else if (step instanceof ObjectDropped dropped) {
      return "drop " + words(dropped.kind()) + " " + dropped.name();
    }
    NumberSet number = (NumberSet) step;
    return number.number().name().toLowerCase(Locale.ROOT) + "=" + number.value();
  }

  private static String words(Kind kind) {
    return kind.name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }

  private static String difference(TableAltered altered) {
    MigratedTable before = altered.before();
    MigratedTable after = altered.after();
    List<String> words = new ArrayList<>();
    if (!before.name().equals(after.name())) {
      words.add("rename to " + after.name());
    }
    for (MigratedColumn column : before.columns()) {
      Optional<MigratedColumn> same = after.column(column.id());
      if (same.isEmpty()) {
        words.add("drop " + column.name());
      } else if (!same.get().name().equals(column.name())) {
        words.add("rename " + column.name() + " to " + same.get().name());
      }
    }
    for (MigratedColumn column : after.columns()) {
      if (before.column(column.id()).isEmpty()) {
        words.add("add " + column.name());
      }
    }
    return words.isEmpty() ? "declare it anew" : String.join(", ", words);
  }
}
