package dev.marmot.node.feed.event;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.google.common.hash.HashFunction;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import dev.marmot.node.feed.event.ChangeEvent.Kind;
import dev.marmot.proto.v1.FeedPiece;
import dev.marmot.proto.v1.FeedValue;
import dev.marmot.sqlite.file.codec.SchemaCodec;
import dev.marmot.sqlite.file.db.ValueBytes;
import dev.marmot.sqlite.mirror.storage.RowChange;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * Makes events of the pieces of the feed, in their order, and hands them on in batches of bounded
 * size. Confined to one thread.
 */
public final class EventWriter {
  private static final JsonFactory JSON = new JsonFactory();
  private static final Pattern NOT_IN_ATTRIBUTES =
      Pattern.compile("[\\p{Cc}\\p{IsNoncharacter_Code_Point}]");
  private static final int BATCH_BYTES = 512 << 10;

  private final FeedSource source;
  private final EventFilter filter;
  private final ValueJson values;
  private final String cloudSource;
  private final Consumer<List<ChangeEvent>> batches;
  private final List<ChangeEvent> batch = new ArrayList<>();
  private long bytes;

  /** How many events the present position has had. */
  private long count;

  /**
   * Tells one snapshot from another one at the same position, whose rows may come in another order.
   */
  private String attempt = "";

  /** The fields that only one kind of event has. */
  private interface Fields {
    void write(JsonGenerator json) throws IOException;
  }

  /**
   * @param hashKey needed if the filter hashes columns
   */
  public EventWriter(
      FeedSource source,
      EventFilter filter,
      Optional<String> hashKey,
      Consumer<List<ChangeEvent>> batches) {
    this.source = source;
    this.filter = filter;
    this.values = new ValueJson(source.charset(), hashKey);
    this.cloudSource =
        "/marmot/" + source.cluster() + "/" + source.history() + view(filter, hashKey);
    this.batches = batches;
  }

  /**
   * Source and id must identify a CloudEvent. Ids count the events that pass the filter, and
   * filters change their data, so each filter and hash key has a source of its own. No filter adds
   * nothing.
   */
  private static String view(EventFilter filter, Optional<String> hashKey) {
    if (filter.description().equals(EventFilter.of(Map.of()).description())) {
      return "";
    }
    String key = hashKey.filter(given -> !filter.hashed().globs().isEmpty()).orElse("marmot");
    HashFunction mac = Hashing.hmacSha256(key.getBytes(StandardCharsets.UTF_8));
    return "/"
        + mac.hashString(filter.description(), StandardCharsets.UTF_8).toString().substring(0, 16);
  }

  /** Takes the next piece. A position of which nothing passes the filter has no events. */
  public void add(FeedPiece piece) {
    if (isSnapshot(piece)) {
      begin(piece);
    }
    if (!piece.getSchemaAfter().isEmpty() && filter.passes('s')) {
      begin(piece);
      SchemaJson schema =
          new SchemaJson(
              SchemaCodec.decode(piece.getSchemaBefore().toByteArray()),
              SchemaCodec.decode(piece.getSchemaAfter().toByteArray()),
              filter,
              values);
      emit(piece, Kind.SCHEMA, "", 0, schema::write);
    }
    if (piece.hasValue()) {
      value(piece, piece.getValue());
    }
    rows(piece, RowChange.of(piece));
    if (piece.getLast() && count > 0) {
      emit(
          piece,
          Kind.END,
          "",
          0,
          json -> {
            json.writeStringField("status", "END");
            json.writeNumberField("event_count", count - 1);
          });
      count = 0;
    }
  }

  /** All events of a transaction have its last position. */
  private static long position(FeedPiece piece) {
    return piece.getEndPosition() == 0 ? piece.getPosition() : piece.getEndPosition();
  }

  private static boolean isSnapshot(FeedPiece piece) {
    return piece.getOrigin() == 0;
  }

  private void rows(FeedPiece piece, List<RowChange> changes) {
    if (changes.isEmpty() || !filter.tables().match(changes.get(0).after().table())) {
      return;
    }
    RowJson rows = new RowJson(changes.get(0).after().shape(), filter, values);
    for (RowChange change : changes) {
      if (filter.passes(change.operation())) {
        begin(piece);
        emit(
            piece,
            Kind.ROW,
            change.after().table(),
            change.after().keyHash(),
            json -> rows.write(json, change));
      }
    }
  }

  private void value(FeedPiece piece, FeedValue value) {
    if (!filter.tables().match(value.getTable())
        || !filter.passes(value.getOperation().charAt(0))
        || filter.treatment(value.getTable(), value.getColumn()) != EventFilter.Treatment.SHOWN) {
      return;
    }
    begin(piece);
    emit(
        piece,
        Kind.VALUE,
        value.getTable(),
        value.getKeyHash(),
        json -> {
          json.writeObjectFieldStart("value");
          ValueJson.writeFields(json, ValueBytes.of(value.getPiece()));
          json.writeNumberField("offset", value.getPiece().getOffset());
          json.writeBinaryField("bytes", ValueBytes.bytes(value.getPiece()));
          json.writeEndObject();
        });
  }

  private void begin(FeedPiece piece) {
    if (count == 0) {
      attempt = isSnapshot(piece) ? ":%08x".formatted(ThreadLocalRandom.current().nextInt()) : "";
      emit(piece, Kind.BEGIN, "", 0, json -> json.writeStringField("status", "BEGIN"));
    }
  }

  private void emit(FeedPiece piece, Kind kind, String table, long keyHash, Fields fields) {
    String id = position(piece) + ":" + count + attempt;

    ByteString.Output out = ByteString.newOutput();
    try (JsonGenerator json = JSON.createGenerator(out)) { // it ends the objects that are open
      json.writeStartObject();
      json.writeStringField("id", id);
      if (filter.cloudEvents()) {
        cloudEvent(json, piece, kind, table);
        json.writeObjectFieldStart("data");
        json.writeStringField("id", id);
      }
      fields.write(json);
      json.writeNumberField("ts_ms", piece.getMillis());
      source(json, piece, table);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    count++;
    batch.add(
        new ChangeEvent(
            kind, id, position(piece), source.history(), table, keyHash, out.toByteString()));
    bytes += out.size();
    if (bytes >= BATCH_BYTES) {
      flush();
    }
  }

  /** CloudEvents 1.0, in its structured JSON format. */
  private void cloudEvent(JsonGenerator json, FeedPiece piece, Kind kind, String table)
      throws IOException {
    json.writeStringField("specversion", "1.0");
    json.writeStringField("source", cloudSource);
    json.writeStringField("type", "dev.marmot." + kind.name().toLowerCase(Locale.ROOT));
    json.writeStringField("time", Instant.ofEpochMilli(piece.getMillis()).toString());
    json.writeStringField("datacontenttype", "application/json");
    if (!table.isEmpty()) {
      json.writeStringField("subject", PercentEncoding.encode(table, NOT_IN_ATTRIBUTES));
    }
  }

  private void source(JsonGenerator json, FeedPiece piece, String table) throws IOException {
    json.writeObjectFieldStart("source");
    json.writeStringField("name", source.cluster());
    json.writeStringField("history", source.history());
    json.writeNumberField("position", position(piece));
    json.writeNumberField("origin", piece.getOrigin());
    json.writeBooleanField("snapshot", isSnapshot(piece));
    if (!table.isEmpty()) {
      json.writeStringField("table", table);
    }
    json.writeEndObject();
  }

  /** Hands on what has gathered, also when that is nothing. */
  public void flush() {
    batches.accept(List.copyOf(batch));
    batch.clear();
    bytes = 0;
  }
}
