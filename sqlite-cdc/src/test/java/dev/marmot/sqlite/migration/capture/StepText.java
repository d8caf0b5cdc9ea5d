package dev.marmot.sqlite.migration.capture;

import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.ddl.MigratedColumn;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.SchemaChange.NumberSet;
import dev.marmot.sqlite.file.ddl.SchemaChange.ObjectDropped;
import dev.marmot.sqlite.file.ddl.SchemaChange.ObjectSet;
import dev.marmot.sqlite.file.ddl.SchemaChange.Step;
import dev.marmot.sqlite.file.ddl.SchemaChange.TableAltered;
import dev.marmot.sqlite.file.ddl.SchemaChange.TableCreated;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

/** A step of a schema change in a few words. Pure. */
final class StepText {
  private StepText() {}

  static String of(Step step) {
    if (step instanceof TableCreated created) {
      return "create "
          + created.table().name()
          + created.table().columns().stream()
              .map(MigratedColumn::name)
              .collect(Collectors.joining(",", "(", ")"));
    }
    if (step instanceof TableAltered altered) {
      return altered(altered.before(), altered.after());
    }
    if (step instanceof ObjectSet set) {
      return "set "
          + set.object().kind().name().toLowerCase(Locale.ROOT)
          + " "
          + set.object().name();
    }
    if (step instanceof ObjectDropped dropped) {
      return "drop " + dropped.kind().name().toLowerCase(Locale.ROOT) + " " + dropped.name();
    }
    if (step instanceof NumberSet number) {
      return number.number().name().toLowerCase(Locale.ROOT) + "=" + number.value();
    }
    return "drop a table";
  }

  private static String altered(MigratedTable before, MigratedTable after) {
    StringBuilder text = new StringBuilder("alter ").append(before.name());
    if (!before.name().equals(after.name())) {
      text.append(" to ").append(after.name());
    }
    for (MigratedColumn column : before.columns()) {
      Optional<MigratedColumn> same = after.column(column.id());
      if (same.isEmpty()) {
        text.append(" -").append(column.name());
      } else if (!same.get().name().equals(column.name())) {
        text.append(" ").append(column.name()).append(">").append(same.get().name());
      }
    }
    for (MigratedColumn column : after.columns()) {
      if (before.column(column.id()).isEmpty()) {
        text.append(" +").append(column.name()).append("=").append(value(column.fill()));
      }
    }
    return text.toString();
  }

  static String value(SqliteValue value) {
    if (value instanceof SqliteValue.Int number) {
      return String.valueOf(number.value());
    }
    return value instanceof SqliteValue.Text text
        ? "'" + new String(text.bytes(), StandardCharsets.UTF_8) + "'"
        : value instanceof SqliteValue.Null ? "NULL" : String.valueOf(value);
  }
}
