package dev.marmot.node.common.trust;

import java.util.Locale;

/** What somebody may do at the control pane. Each may do all that those before it may. */
public enum Role {
  /** Sees how the cluster stands and waits for positions; sees no row. */
  VIEWER,
  /** Sees conflicts and held rows, moves leaders, compares files. */
  OPERATOR,
  /** Changes members, writes rows back, takes backups. */
  ADMIN;

  public boolean includes(Role other) {
    return compareTo(other) >= 0;
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
