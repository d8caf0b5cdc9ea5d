package dev.marmot.node.feed.event;

import com.fasterxml.jackson.core.JsonGenerator;
import com.google.common.hash.HashFunction;
import com.google.common.hash.Hashing;
import dev.marmot.sqlite.LargeValue;
import dev.marmot.sqlite.SqliteValue;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Optional;

/**
 * Values in JSON, so that no storage class and no bit is lost (docs/guides/change-feed.md#values).
 * Confined to one thread.
 */
final class ValueJson {
  /** Beyond it, readers that keep numbers as doubles would round (RFC 7493, section 2.2). */
  private static final long MOST_EXACT = (1L << 53) - 1;

  private final Charset charset;
  private final Optional<HashFunction> hash;

  ValueJson(Charset charset, Optional<String> hashKey) {
    this.charset = charset;
    this.hash = hashKey.map(key -> Hashing.hmacSha256(key.getBytes(StandardCharsets.UTF_8)));
  }

  void write(JsonGenerator json, SqliteValue value, EventFilter.Treatment treatment)
      throws IOException {
    if (value == SqliteValue.Null.NULL || treatment == EventFilter.Treatment.OMITTED) {
      json.writeNull();
    } else if (treatment == EventFilter.Treatment.HASHED) {
      json.writeString(hash.orElseThrow().hashBytes(bytes(value)).toString());
    } else if (value instanceof SqliteValue.Int integer) {
      if (integer.value() >= -MOST_EXACT && integer.value() <= MOST_EXACT) {
        json.writeNumber(integer.value());
      } else {
        tagged(json, "integer", Long.toString(integer.value()));
      }
    } else if (value instanceof SqliteValue.Real real) {
      if (Double.isFinite(real.value())) {
        json.writeNumber(real.value());
      } else {
        tagged(json, "real", Double.toString(real.value()));
      }
    } else if (value instanceof LargeValue large) {
      json.writeStartObject();
      writeFields(json, large);
      json.writeEndObject();
    } else if (value instanceof SqliteValue.Text text) {
      text(json, text.bytes());
    } else {
      tagged(json, "blob", Base64.getEncoder().encodeToString(bytes(value)));
    }
  }

  /** Names a value whose bytes come in events of their own. */
  static void writeFields(JsonGenerator json, LargeValue value) throws IOException {
    json.writeStringField("large", value.text() ? "text" : "blob");
    json.writeStringField("sha256", value.digest());
    json.writeNumberField("length", value.length());
  }

  private void text(JsonGenerator json, byte[] bytes) throws IOException {
    try {
      json.writeString(charset.newDecoder().decode(ByteBuffer.wrap(bytes)).toString());
    } catch (CharacterCodingException e) {
      tagged(json, "text", Base64.getEncoder().encodeToString(bytes));
    }
  }

  private static void tagged(JsonGenerator json, String storageClass, String value)
      throws IOException {
    json.writeStartObject();
    json.writeStringField(storageClass, value);
    json.writeEndObject();
  }

  private static byte[] bytes(SqliteValue value) {
    if (value instanceof SqliteValue.Int integer) {
      return Long.toString(integer.value()).getBytes(StandardCharsets.US_ASCII);
    }
    if (value instanceof SqliteValue.Real real) {
      return ByteBuffer.allocate(Double.BYTES).putDouble(real.value()).array();
    }
    if (value instanceof LargeValue large) {
      return large.digest().getBytes(StandardCharsets.US_ASCII);
    }
    return value instanceof SqliteValue.Text text
        ? text.bytes()
        : ((SqliteValue.Blob) value).bytes();
  }
}
