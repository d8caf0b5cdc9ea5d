package dev.marmot.sqlite.mirror;

import dev.marmot.sqlite.Conflict;
import java.util.AbstractMap;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The conflict entries of one change, by reason: a view of those of all changes. */
final class Entries extends AbstractMap<Conflict.Reason, Conflict> {
  private final Map<Change, List<Conflict>> all;
  private final Change change;

  Entries(Map<Change, List<Conflict>> all, Change change) {
    this.all = all;
    this.change = change;
  }

  private Map<Conflict.Reason, Conflict> copy() {
    Map<Conflict.Reason, Conflict> copy = new EnumMap<>(Conflict.Reason.class);
    all.getOrDefault(change, List.of()).forEach(it -> copy.put(it.reason(), it));
    return copy;
  }

  private @Nullable Conflict edit(
      Function<Map<Conflict.Reason, Conflict>, @Nullable Conflict> step) {
    Map<Conflict.Reason, Conflict> entries = copy();
    Conflict former = step.apply(entries);
    all.put(change, List.copyOf(entries.values()));
    return former;
  }

  @Override
  public Set<Entry<Conflict.Reason, Conflict>> entrySet() {
    return Collections.unmodifiableSet(copy().entrySet());
  }

  @Override
  public @Nullable Conflict put(Conflict.Reason reason, Conflict entry) {
    return edit(it -> it.put(reason, entry));
  }

  @Override
  public @Nullable Conflict remove(Object reason) {
    return edit(it -> it.remove(reason));
  }

  @Override
  public void clear() {
    all.put(change, List.of());
  }
}
