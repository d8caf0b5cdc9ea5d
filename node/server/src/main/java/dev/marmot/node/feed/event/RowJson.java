package dev.marmot.node.feed.event;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.io.SerializedString;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.mirror.storage.RowChange;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;

/** Changes of the rows of one table in JSON. Confined to one thread. */
final class RowJson {
  private final ValueJson values;
  private final boolean rowidKey;
  private final List<Shown> key;
  private final List<Shown> others;

  private record Shown(int place, SerializedString name, EventFilter.Treatment treatment) {}

  RowJson(TableShape shape, EventFilter filter, ValueJson values) {
    this.values = values;
    this.rowidKey = shape.rowidKey();
    this.key = shown(shape.table(), rowidKey ? List.of("rowid") : shape.keyColumns(), filter);
    this.others = shown(shape.table(), shape.columns(), filter);
  }

  private static List<Shown> shown(String table, List<String> names, EventFilter filter) {
    return IntStream.range(0, names.size())
        .mapToObj(
            i ->
                new Shown(
                    i, new SerializedString(names.get(i)), filter.treatment(table, names.get(i))))
        .filter(column -> column.treatment() != EventFilter.Treatment.OMITTED)
        .toList();
  }

  void write(JsonGenerator json, RowChange change) throws IOException {
    json.writeStringField("op", String.valueOf(change.operation()));
    json.writeObjectFieldStart("key");
    fields(json, key, change.after().key());
    json.writeEndObject();
    image(json, "before", change.before());
    image(json, "after", change.after());
  }

  private void image(JsonGenerator json, String name, RowImage image) throws IOException {
    if (image.tombstone()) {
      json.writeNullField(name);
      return;
    }
    json.writeObjectFieldStart(name);
    fields(json, rowidKey ? List.of() : key, image.key());
    fields(json, others, image.values());
    json.writeEndObject();
  }

  private void fields(JsonGenerator json, List<Shown> columns, List<SqliteValue> row)
      throws IOException {
    for (Shown column : columns) {
      json.writeFieldName(column.name());
      values.write(json, row.get(column.place()), column.treatment());
    }
  }
}
