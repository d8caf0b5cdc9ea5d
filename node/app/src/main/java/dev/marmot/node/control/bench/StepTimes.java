package dev.marmot.node.control.bench;

import dev.marmot.node.control.local.LocalNode;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What a node's metrics say of the steps of change sets, since its start. Immutable.
 *
 * @param sums seconds by step
 * @param counts by step
 */
record StepTimes(Map<String, Double> sums, Map<String, Double> counts) {
  private static final Pattern LINE =
      Pattern.compile("marmot_step_seconds_(sum|count)\\{step=\"(\\w+)\"} (\\S+)");

  static StepTimes of(LocalNode node) throws IOException {
    Map<String, Double> sums = new HashMap<>();
    Map<String, Double> counts = new HashMap<>();
    try (InputStream in = URI.create("http://" + node.pane() + "/metrics").toURL().openStream()) {
      String text = new String(in.readAllBytes(), StandardCharsets.UTF_8);
      Matcher line = LINE.matcher(text);
      while (line.find()) {
        (line.group(1).equals("sum") ? sums : counts)
            .put(line.group(2), Double.valueOf(line.group(3)));
      }
    }
    return new StepTimes(sums, counts);
  }

  /** How long a step has taken on average since an earlier look, in milliseconds. */
  double millisSince(StepTimes before, String step) {
    double count = counts.getOrDefault(step, 0.0) - before.counts.getOrDefault(step, 0.0);
    double sum = sums.getOrDefault(step, 0.0) - before.sums.getOrDefault(step, 0.0);
    return count == 0 ? 0 : 1000 * sum / count;
  }
}
