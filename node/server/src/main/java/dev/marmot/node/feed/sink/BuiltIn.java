package dev.marmot.node.feed.sink;

import java.util.Set;
import java.util.function.BiFunction;

/** A kind of sink that comes with Marmot. Immutable. */
record BuiltIn(
    Set<String> schemes, Set<String> options, BiFunction<SinkSpec, SinkContext, ChangeSink> maker)
    implements ChangeSink.Provider {
  @Override
  public ChangeSink create(SinkSpec spec, SinkContext context) {
    return maker.apply(spec, context);
  }
}
