package dev.marmot.shaded.ratis.util;

import java.util.function.Supplier;
import javax.management.JMException;
import org.jspecify.annotations.Nullable;

/**
 * Takes the place of the class of this name in Ratis 3.3.0, and registers nothing. Nobody reads the
 * beans of the logs, and no setting does without them: setting up the server for them takes a
 * thirtieth of a node's start. Stateless.
 */
public class JmxRegister {
  /** Ratis extends it. */
  public JmxRegister() {}

  /** The name under which the bean is registered: none. */
  public @Nullable String register(Object bean, Iterable<Supplier<String>> names) {
    return null;
  }

  /** Whether a bean was registered: never. */
  public boolean unregister() throws JMException {
    return false;
  }
}
