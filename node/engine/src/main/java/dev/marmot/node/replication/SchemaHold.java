package dev.marmot.node.replication;

import dev.marmot.sqlite.OrderedSchema;
import dev.marmot.sqlite.SchemaPreview;
import dev.marmot.sqlite.Snapshot;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Schema changes of other nodes wait here until an operator lets them be made, or the application
 * has made them itself. Nothing behind them is applied: it was written under another schema than
 * the file has. Thread-safe; {@link #stops} belongs to the applier thread.
 */
public final class SchemaHold {
  private static final Logger log = LoggerFactory.getLogger(SchemaHold.class);

  /** Between two looks whether the application has made the change. */
  private static final Duration LOOK = Duration.ofSeconds(1);

  private final Optional<SchemaPreview> preview;
  private final AtomicLong allowed = new AtomicLong(-1);
  private volatile @Nullable Waiting waiting;
  private volatile long lookedNanos;

  private SchemaHold(Optional<SchemaPreview> preview) {
    this.preview = preview;
  }

  /** Everything is made at once. */
  public static SchemaHold none() {
    return new SchemaHold(Optional.empty());
  }

  /** Waits for {@link #allow}. */
  public static SchemaHold of(SchemaPreview preview) {
    return new SchemaHold(Optional.of(preview));
  }

  /**
   * What waits. Immutable.
   *
   * @param position order log index of the change, or of the snapshot that brings it
   * @param what in words
   */
  public record Waiting(long position, String what) {}

  /** What waits now; empty when nothing does. */
  public Optional<Waiting> waiting() {
    return Optional.ofNullable(waiting);
  }

  /** Whether nothing is applied because something waits. */
  boolean standsStill() {
    return waiting != null;
  }

  /** Lets everything be made that is ordered up to this position, or waits already. */
  void allow(long position) {
    long most = waiting().map(found -> Math.max(found.position(), position)).orElse(position);
    allowed.accumulateAndGet(most, Math::max);
  }

  /** Whether it is too early to look again. */
  boolean rests() {
    Waiting found = waiting;
    return found != null
        && found.position() > allowed.get()
        && System.nanoTime() - lookedNanos < LOOK.toNanos();
  }

  /**
   * Whether the next changes have to wait.
   *
   * @param changes of one entry of the order log, at least one
   */
  boolean stops(List<OrderedSchema> changes) {
    Optional<OrderedSchema> first =
        changes.stream()
            .filter(change -> preview.filter(file -> file.changes(change)).isPresent())
            .findFirst();
    return stops(
        changes.get(0).position(), first.isPresent(), () -> first.map(this::words).orElse(""));
  }

  private String words(OrderedSchema change) {
    return "node %d: %s"
        .formatted(
            change.origin(), preview.map(file -> file.describe(List.of(change)).get(0)).orElse(""));
  }

  /** Whether the snapshot has to wait, because it brings another schema. */
  boolean stops(Snapshot snapshot) {
    return rests()
        || stops(
            snapshot.state().position(),
            preview.filter(file -> file.changes(snapshot)).isPresent(),
            () -> "a snapshot with another schema");
  }

  private boolean stops(long position, boolean changes, Supplier<String> what) {
    if (!changes || position <= allowed.get()) {
      waiting = null;
      return false;
    }
    lookedNanos = System.nanoTime();
    Waiting before = waiting;
    if (before == null || before.position() != position) {
      Waiting now = new Waiting(position, what.get());
      waiting = now;
      log.atWarn()
          .addKeyValue("position", position)
          .addKeyValue("change", now.what())
          .log("a schema change waits and blocks all later changes: run marmot schema apply");
    }
    return true;
  }

  /** Why this node does not apply; empty when nothing waits. */
  public Optional<String> state() {
    return waiting()
        .map(
            found ->
                ("a schema change waits at position %d and blocks all later changes; to apply it"
                        + " here run `marmot schema apply` (%s)")
                    .formatted(found.position(), found.what()));
  }
}
