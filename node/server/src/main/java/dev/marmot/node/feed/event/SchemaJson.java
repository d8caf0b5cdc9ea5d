package dev.marmot.node.feed.event;

import com.fasterxml.jackson.core.JsonGenerator;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedColumn;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.SchemaObject;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What makes one schema of another, in JSON (docs/guides/change-feed.md#schema-changes). Confined
 * to one thread.
 */
record SchemaJson(FileSchema before, FileSchema after, EventFilter filter, ValueJson values) {
  void write(JsonGenerator json) throws IOException {
    json.writeStringField("op", "schema");
    json.writeArrayFieldStart("tableChanges");
    for (MigratedTable table : before.tables().values()) {
      if (wanted(table) && !wanted(after.tables().get(table.id()))) {
        json.writeStartObject();
        json.writeStringField("type", "DROP");
        json.writeStringField("table", table.name());
        json.writeEndObject();
      }
    }
    for (MigratedTable table : after.tables().values()) {
      MigratedTable former = before.tables().get(table.id());
      if (wanted(table) && !table.equals(former)) {
        table(json, Optional.ofNullable(former).filter(this::wanted), table);
      }
    }
    json.writeEndArray();
    objects(json);
    json.writeNumberField("userVersion", after.userVersion());
    json.writeNumberField("applicationId", after.applicationId());
  }

  private boolean wanted(@Nullable MigratedTable table) {
    return table != null && filter.tables().match(table.name());
  }

  private void table(JsonGenerator json, Optional<MigratedTable> former, MigratedTable table)
      throws IOException {
    json.writeStartObject();
    json.writeStringField("type", former.isEmpty() ? "CREATE" : "ALTER");
    json.writeStringField("table", table.name());
    json.writeStringField("previous", former.map(MigratedTable::name).orElse(null));
    json.writeStringField("ddl", table.sql());
    json.writeArrayFieldStart("primaryKeyColumnNames");
    for (long id : table.key()) {
      json.writeString(table.column(id).orElseThrow().name());
    }
    json.writeEndArray();
    json.writeArrayFieldStart("columns");
    Set<Long> notNull = table.notNull();
    for (MigratedColumn column : table.columns()) {
      json.writeStartObject();
      json.writeStringField("name", column.name());
      json.writeStringField(
          "previous",
          former.flatMap(it -> it.column(column.id())).map(MigratedColumn::name).orElse(null));
      json.writeBooleanField("optional", !notNull.contains(column.id()));
      json.writeFieldName("fill"); // it may be a value of the rows
      values.write(json, column.fill(), filter.treatment(table.name(), column.name()));
      json.writeEndObject();
    }
    json.writeEndArray();
    json.writeEndObject();
  }

  /** All that there are now: a table that is made anew needs its indexes again. */
  private void objects(JsonGenerator json) throws IOException {
    json.writeArrayFieldStart("objects");
    for (SchemaObject object : after.objects()) {
      MigratedTable table = after.tables().get(object.table());
      if (filter.tables().match(table == null ? object.name() : table.name())) {
        json.writeStartObject();
        json.writeStringField("type", object.kind().name());
        json.writeStringField("name", object.name());
        json.writeStringField("ddl", object.sql());
        json.writeEndObject();
      }
    }
    json.writeEndArray();
  }
}
