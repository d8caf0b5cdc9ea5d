package dev.marmot.node.control.api;

import dev.marmot.node.common.calls.Faults;
import dev.marmot.node.common.trust.UrlSecrets;
import java.net.InetAddress;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes what somebody does into the log, as logger {@code audit} and whatever the level is.
 * Immutable.
 */
record Audit(String who, InetAddress from) {
  private static final Logger logger = LoggerFactory.getLogger("audit");
  private static final int MOST_CHARACTERS = 500;

  void log(String what, String outcome) {
    logger
        .atInfo()
        .addKeyValue("who", who)
        .addKeyValue("from", from.getHostAddress())
        .addKeyValue("what", plain(what))
        .addKeyValue("outcome", plain(outcome))
        .log("asked");
  }

  /** A line before it is done, since it may end the node, and one after. */
  <T> CompletionStage<T> around(String what, Supplier<CompletionStage<T>> work) {
    log(what, "begun");
    return work.get()
        .whenComplete(
            (reply, failure) ->
                log(what, failure == null ? "done" : "failed: " + Faults.of(failure).getMessage()));
  }

  /** Nobody writes lines or fields of his own. */
  private static String plain(String given) {
    String text = UrlSecrets.mask(given);
    return text.substring(0, Math.min(text.length(), MOST_CHARACTERS))
        .replaceAll("\\p{Cc}", "?")
        .replace('"', '\'');
  }
}
