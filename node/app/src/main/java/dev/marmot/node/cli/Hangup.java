package dev.marmot.node.cli;

import java.lang.reflect.Proxy;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * SIGHUP, which asks a server to read its configuration again. Java has a class for signals that is
 * no part of its standard, so it is only used where it is there. Stateless.
 */
final class Hangup {
  private static final Logger log = LoggerFactory.getLogger(Hangup.class);

  private Hangup() {}

  /** Does something at each signal; a failure is logged, and the node goes on as it was. */
  static void onSignal(Runnable reload) {
    try {
      Class<?> signal = Class.forName("sun.misc.Signal");
      Class<?> handler = Class.forName("sun.misc.SignalHandler");
      Object listener =
          Proxy.newProxyInstance(
              handler.getClassLoader(),
              new Class<?>[] {handler},
              (proxy, method, arguments) -> {
                if (method.getName().equals("handle")) {
                  run(reload);
                }
                return null;
              });
      Object unused =
          signal
              .getMethod("handle", signal, handler)
              .invoke(null, signal.getConstructor(String.class).newInstance("HUP"), listener);
    } catch (ReflectiveOperationException | IllegalArgumentException e) {
      log.atDebug().setCause(e).log("no SIGHUP here");
    }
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
