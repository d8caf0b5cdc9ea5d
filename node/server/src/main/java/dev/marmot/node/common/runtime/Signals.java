package dev.marmot.node.common.runtime;

import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Handlers of process signals. Java's class for them is not standard, so it is optional. */
public final class Signals {
  private static final Logger log = LoggerFactory.getLogger(Signals.class);

  private Signals() {}

  /**
   * Runs an action at each signal, in place of its present handler.
   *
   * @param name such as {@code HUP}
   */
  public static void replace(String name, Runnable action) {
    install(name, action, false);
  }

  /** Runs an action at each signal, and then the present handler if that is written in Java. */
  public static void prepend(String name, Runnable action) {
    install(name, action, true);
  }

  private static void install(String name, Runnable action, boolean chained) {
    try {
      Class<?> signal = Class.forName("sun.misc.Signal");
      Class<?> handler = Class.forName("sun.misc.SignalHandler");
      CompletableFuture<Optional<Object>> next = new CompletableFuture<>();
      Object listener =
          Proxy.newProxyInstance(
              handler.getClassLoader(),
              new Class<?>[] {handler},
              (proxy, method, arguments) -> {
                if (!method.getName().equals("handle")) {
                  return method.invoke(action, arguments);
                }
                action.run();
                Optional<Object> former = next.join();
                return former.isPresent() ? method.invoke(former.get(), arguments) : null;
              });
      List<Object> system =
          List.of(handler.getField("SIG_DFL").get(null), handler.getField("SIG_IGN").get(null));
      Object former =
          signal
              .getMethod("handle", signal, handler)
              .invoke(null, signal.getConstructor(String.class).newInstance(name), listener);
      next.complete(Optional.ofNullable(former).filter(one -> chained && !system.contains(one)));
    } catch (ReflectiveOperationException | IllegalArgumentException e) {
      log.atDebug().addKeyValue("signal", name).setCause(e).log("cannot handle a signal");
    }
  }
}
