package dev.marmot.node.config;

import java.util.List;
import java.util.stream.Collectors;

/**
 * The options cannot be used; carries every fault. Trying again with the same options is futile.
 */
public final class InvalidConfigException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final transient List<ConfigFault> faults;

  public InvalidConfigException(List<ConfigFault> faults) {
    super(faults.stream().map(ConfigFault::toString).collect(Collectors.joining("\n")));
    this.faults = List.copyOf(faults);
  }

  /** Returns one fault for each option that cannot be used; never empty. */
  public List<ConfigFault> faults() {
    return faults;
  }
}
