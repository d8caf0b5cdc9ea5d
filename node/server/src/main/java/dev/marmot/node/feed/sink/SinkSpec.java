package dev.marmot.node.feed.sink;

import dev.marmot.node.common.trust.UrlSecrets;
import dev.marmot.node.feed.event.EventFilter;
import dev.marmot.node.feed.event.FeedStart;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The definition of a sink: {@code NAME URL OPTION=VALUE ...}. Immutable. */
public record SinkSpec(String name, URI url, Map<String, String> options) {

  private static final String NAME = "[a-z][a-z0-9-]{0,39}";

  public SinkSpec {
    options = Map.copyOf(options);
  }

  /** Reads several, separated by commas; see {@link #parse}. */
  public static List<SinkSpec> parseAll(String text) {
    return Stream.of(text.split(",\\s*(?=" + NAME + "\\s+\\w+:)"))
        .filter(one -> !one.isBlank())
        .map(SinkSpec::parse)
        .toList();
  }

  /**
   * Reads one and checks all that can be checked without asking anybody.
   *
   * @throws IllegalArgumentException with the reason
   */
  public static SinkSpec parse(String text) {
    String[] words = text.strip().split("\\s+", -1);
    if (words.length < 2 || !words[0].matches(NAME)) {
      throw new IllegalArgumentException(
          "must be a name in lower case, a URL and options, as in `audit file:/var/log/shop tables=orders`");
    }
    Map<String, String> options = new HashMap<>();
    for (int i = 2; i < words.length; i++) {
      String[] pair = words[i].split("=", 2);
      if (pair.length < 2 || options.put(pair[0], pair[1]) != null) {
        throw new IllegalArgumentException(pair[0] + ": must be given once, as OPTION=VALUE");
      }
    }
    SinkSpec spec = new SinkSpec(words[0], UrlSecrets.parse(words[1]), options);
    spec.check();
    return spec;
  }

  private void check() {
    if (String.valueOf(url.getRawAuthority()).contains("@")) {
      throw new IllegalArgumentException(
          "must have no user or password in its URL: set " + variable("SECRET"));
    }
    Set<String> known = new TreeSet<>(provider().options());
    known.addAll(EventFilter.OPTIONS);
    known.addAll(List.of("from", "node"));
    for (String option : options.keySet()) {
      if (!known.contains(option)) {
        throw new IllegalArgumentException(
            option + ": is not an option of this sink, which has " + String.join(", ", known));
      }
    }
    var unused =
        List.of(
            filter(), from(), mayRunOn(1), create(new SinkContext("check", "", Optional.empty())));
  }

  private ChangeSink.Provider provider() {
    List<ChangeSink.Provider> all =
        new ArrayList<>(List.of(FileSink.KIND, NatsSink.KIND, WebhookSink.KIND));
    ServiceLoader.load(ChangeSink.Provider.class).forEach(all::add);
    return all.stream()
        .filter(kind -> kind.schemes().contains(String.valueOf(url.getScheme())))
        .findFirst()
        .orElseThrow(
            () ->
                new IllegalArgumentException(
                    "must have a URL that begins with one of "
                        + all.stream()
                            .flatMap(kind -> kind.schemes().stream())
                            .sorted()
                            .collect(Collectors.joining(": ", "", ":"))));
  }

  /** Makes the sink; it connects when it is written to. */
  public ChangeSink create(SinkContext context) {
    return provider().create(this, context);
  }

  public EventFilter filter() {
    return EventFilter.of(options);
  }

  /** Where it begins when it is new. */
  public FeedStart from() {
    return FeedStart.parse(options.getOrDefault("from", "snapshot"));
  }

  /** Whether this node is one of those that may feed it. */
  public boolean mayRunOn(int node) {
    return count("node", node) == node;
  }

  /** Where in the environment one of its secrets is. */
  public String variable(String which) {
    return "MARMOT_SINK_" + name.toUpperCase(Locale.ROOT).replace('-', '_') + "_" + which;
  }

  /** Reads an option; what the reader refuses is told with the option's name. */
  public <T> T option(String option, String otherwise, Function<String, T> reader) {
    try {
      return reader.apply(options.getOrDefault(option, otherwise));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(option + ": " + e.getMessage(), e);
    }
  }

  /** Reads an option that is a whole number from 1. */
  public int count(String option, int otherwise) {
    return Integer.parseInt(
        matching(option, Integer.toString(otherwise), "[1-9][0-9]*", "a whole number from 1"));
  }

  /** Whether an option that is one of two words is not the usual one. */
  boolean chooses(String option, String usual, String other) {
    return matching(option, usual, usual + "|" + other, usual + " or " + other).equals(other);
  }

  String matching(String option, String otherwise, String pattern, String inWords) {
    String text = options.getOrDefault(option, otherwise);
    if (!text.matches(pattern)) {
      throw new IllegalArgumentException(option + ": must be " + inWords);
    }
    return text;
  }

  /** URL and options, for operators; a query may hold a token, and is left out. */
  public String target() {
    StringBuilder text = new StringBuilder(url.toString().replaceFirst("[?].*", ""));
    new TreeMap<>(options)
        .forEach((option, value) -> text.append(' ').append(option).append('=').append(value));
    return text.toString();
  }

  @Override
  public String toString() {
    return name + " " + target();
  }
}
