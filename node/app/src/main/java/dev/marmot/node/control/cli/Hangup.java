package dev.marmot.node.control.cli;

import dev.marmot.node.common.runtime.Signals;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** SIGHUP, which asks a server to read its configuration again. Stateless. */
final class Hangup {
  private static final Logger log = LoggerFactory.getLogger(Hangup.class);

  private Hangup() {}

  /** Does something at each signal; a failure is logged, and the node goes on as it was. */
  static void onSignal(Runnable reload) {
    Signals.replace("HUP", () -> run(reload));
    Signals.replace("URG", () -> run(reload)); // does not reach the application of --exec
  }

  private static void run(Runnable reload) {
    try {
      reload.run();
      log.atInfo().log(
          "configuration read again: log-level, max-log-entries, max-conflicts and"
              + " max-conflict-archive-mb take effect");
    } catch (RuntimeException e) {
      log.atWarn().addKeyValue("reason", e.getMessage()).log("configuration not read again");
    }
  }
}
