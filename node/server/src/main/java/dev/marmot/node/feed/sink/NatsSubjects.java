package dev.marmot.node.feed.sink;

import com.dynatrace.hash4j.hashing.Hashing;
import dev.marmot.node.feed.event.ChangeEvent;
import dev.marmot.node.feed.event.PercentEncoding;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/**
 * The subjects of one NATS sink. Immutable.
 *
 * @param template words and the placeholders {@code {table}} and {@code {shard}}, joined by dots
 */
record NatsSubjects(String template, int shards) {
  private static final Pattern NOT_IN_TOKENS = Pattern.compile("[^\\w-]");

  /** Well below the 4096 bytes that a server allows for a protocol line. */
  private static final int LONGEST_TOKEN = 1000;

  /** Matches all of them. */
  String wildcard() {
    return template.replaceAll("\\{\\w+}", "*");
  }

  String of(ChangeEvent event) {
    String table =
        switch (event.kind()) {
          case ROW, VALUE -> token(event.table());
          case SCHEMA -> "_schema";
          case BEGIN, END -> "_transaction";
        };
    long shard =
        event.kind() == ChangeEvent.Kind.ROW || event.kind() == ChangeEvent.Kind.VALUE
            ? 1 + Long.remainderUnsigned(event.keyHash(), shards)
            : 0;
    return template.replace("{table}", table).replace("{shard}", Long.toString(shard));
  }

  /**
   * A name as one token. In an ASCII name, punctuation becomes an underscore: consumers subscribe
   * to these subjects. Any other name is percent-encoded, so it shares its token with none.
   */
  static String token(String name) {
    if (name.isEmpty()) {
      return "%";
    }
    if (name.chars().allMatch(letter -> letter < 0x80)) {
      return NOT_IN_TOKENS.matcher(name).replaceAll("_");
    }
    String token = PercentEncoding.encode(name, NOT_IN_TOKENS);
    return token.length() <= LONGEST_TOKEN
        ? token
        : "%s~%016x"
            .formatted(
                token.substring(0, LONGEST_TOKEN),
                Hashing.xxh3_64().hashBytesToLong(name.getBytes(StandardCharsets.UTF_8)));
  }
}
