package dev.marmot.node.control.handler;

import dev.marmot.node.control.ControlException;
import java.util.List;
import java.util.stream.Collectors;

/** Turns what stays on one node into the failure of a call. Pure. */
final class Behind {
  private static final int MOST_NAMED = 5;

  private Behind() {}

  static void check(List<String> behind) {
    if (!behind.isEmpty()) {
      throw new ControlException(
          ControlException.Kind.FAILED,
          "cannot confirm that everything replicates: %s%s"
              .formatted(
                  behind.stream().limit(MOST_NAMED).collect(Collectors.joining(". ")),
                  behind.size() > MOST_NAMED ? ". `marmot status` has the rest" : ""));
    }
  }
}
