package dev.marmot.node.backup.store;

import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The one file of a history that is rewritten. It is read by name, so it shows when a listing is
 * incomplete. Immutable.
 *
 * @param since when the cluster first wrote to the store
 * @param time when it last did; it also does while nothing changes
 * @param position up to which it has shipped
 * @param continues the histories from which it descends, with spaces between them, {@link #ANY}, or
 *     empty
 */
public record StoreHead(Instant since, Instant time, long position, String continues) {
  /** For a history of an earlier release, which has not recorded its origin. */
  static final String ANY = "*";

  private static final Logger log = LoggerFactory.getLogger(StoreHead.class);

  static String name(String history) {
    return history + "/head.json";
  }

  /** The same, as of now. */
  public StoreHead at(long shipped) {
    return new StoreHead(since, Instant.now(), shipped, continues);
  }

  /** Whether this history began as the continuation of another, which has been silent since. */
  boolean supersedes(String name, StoreHead other) {
    return (List.of(continues.split(" ", -1)).contains(name) || continues.equals(ANY))
        && other.time.isBefore(since);
  }

  String json() {
    return JsonObject.of("since", since, "time", time, "position", position, "continues", continues)
        .encodePrettily();
  }

  /** Empty if the text is damaged. */
  static Optional<StoreHead> parse(String text) {
    try {
      JsonObject json = new JsonObject(text);
      return Optional.of(
          new StoreHead(
              Instant.parse(json.getString("since", "")),
              Instant.parse(json.getString("time", "")),
              json.getLong("position", -1L),
              json.getString("continues", "")));
    } catch (DecodeException | ClassCastException | DateTimeException e) {
      return Optional.empty();
    }
  }

  /** A damaged one must not stop the backups. It continues nothing, and nothing supersedes it. */
  static StoreHead damaged(String history) {
    log.atWarn()
        .addKeyValue("file", name(history))
        .log("a file of the snapshot store is damaged, so missing changes may go unnoticed");
    return new StoreHead(Instant.EPOCH, Instant.now(), -1, "");
  }
}
