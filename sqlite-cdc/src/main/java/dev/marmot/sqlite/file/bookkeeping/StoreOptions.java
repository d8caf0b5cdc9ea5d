package dev.marmot.sqlite.file.bookkeeping;

import dev.marmot.sqlite.MergeRule;
import dev.marmot.sqlite.file.db.LargeValues;
import dev.marmot.sqlite.file.db.ValueBytes;
import dev.marmot.sqlite.file.db.ValueFiles;
import dev.marmot.sqlite.file.keys.KeyOwner;
import dev.marmot.sqlite.file.settings.ClusterSettings;
import dev.marmot.sqlite.file.settings.SharedOptions;
import dev.marmot.sqlite.file.triggers.Hooks;
import dev.marmot.sqlite.schema.SchemaReader;
import dev.marmot.sqlite.schema.TablePatterns;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/**
 * How a store works on its file. Immutable.
 *
 * @param name begins the names of the store's threads
 * @param excluded tables that do not replicate; the same on all nodes
 * @param conflictRows most rows of the conflict log, which may change; the oldest go
 * @param poll how often the file is looked at when the file system reports no change
 * @param clock tells the time that held rows and conflicts bear
 * @param steadyClock measures waits, so it must not jump when the time of day is set
 * @param staging directory in which snapshots are made; empty is the directory of the file
 * @param valueFiles has the bytes of large values; without it, rows have all their values with them
 * @param maxRowBytes a row of the feed has large values with it up to this size
 * @param keysOf the node whose own keys SQLite is to choose (docs/concepts/keys.md#key-blocks);
 *     empty leaves the choice to SQLite
 * @param schema how changes of the schema replicate; empty for a scratch copy, which no other node
 *     follows
 * @param historyBytes heap for pending keys and their versions in flight; the rest waits on disk
 * @param maxBound no bound on deferred, pending or lagging rows exceeds this; only the simulation
 *     sets it
 * @param leftOut empty, except in the simulation
 */
public record StoreOptions(
    String name,
    TablePatterns excluded,
    IntSupplier conflictRows,
    Duration poll,
    InstantSource clock,
    InstantSource steadyClock,
    Optional<Path> staging,
    Optional<ValueFiles> valueFiles,
    long maxRowBytes,
    Optional<KeyOwner> keysOf,
    Optional<SchemaPace> schema,
    long historyBytes,
    int maxBound,
    Set<MergeRule> leftOut) {
  /** Most rows of the conflict log unless set otherwise. */
  public static final int DEFAULT_CONFLICT_ROWS = SharedOptions.DEFAULT.conflictRows();

  public static final int DEFAULT_MAX_ROW_BYTES = ValueBytes.MAX_ROW_BYTES;

  public StoreOptions {
    if (conflictRows.getAsInt() < 1) {
      throw new IllegalArgumentException(
          "cannot keep "
              + conflictRows.getAsInt()
              + " rows of conflicts: at least one is needed; raise the limit");
    }
  }

  /** Options that make snapshots in the directory of the file, with one clock for all. */
  public StoreOptions(
      String name, TablePatterns excluded, int conflictRows, Duration poll, InstantSource clock) {
    this(
        name,
        excluded,
        () -> conflictRows,
        poll,
        clock,
        clock,
        Optional.empty(),
        Optional.empty(),
        DEFAULT_MAX_ROW_BYTES,
        Optional.empty(),
        Optional.empty(),
        Math.min(64L << 20, Runtime.getRuntime().maxMemory() / 8),
        Integer.MAX_VALUE,
        Set.of());
  }

  /** The same, but snapshots are made in this directory. */
  public StoreOptions withStaging(Path directory) {
    return with(next -> next.staging = Optional.of(directory));
  }

  public StoreOptions withSteadyClock(InstantSource steady) {
    return with(next -> next.steadyClock = steady);
  }

  /** The same with other excluded tables. */
  public StoreOptions withExcluded(TablePatterns patterns) {
    return with(next -> next.excluded = patterns);
  }

  public StoreOptions withValueFiles(ValueFiles files) {
    return with(next -> next.valueFiles = Optional.of(files));
  }

  /** For the readers of rows that are sent, kept or written. */
  public LargeValues largeValues() {
    return valueFiles.isPresent() ? valueFiles.get() : LargeValues.IN_MEMORY;
  }

  /** For a scratch copy of the file that has these options. */
  public StoreOptions ofPreview() {
    return defaults(name + "-preview")
        .withExcluded(excluded)
        .with(next -> next.valueFiles = valueFiles);
  }

  public StoreOptions withMaxRowBytes(long bytes) {
    return with(next -> next.maxRowBytes = bytes);
  }

  /** The same, and keys that SQLite chooses by sequence are this node's alone. */
  public StoreOptions withKeysOf(KeyOwner owner) {
    return with(next -> next.keysOf = Optional.of(owner));
  }

  /** What the hooks do about rows that changed while nobody logged them. */
  public Hooks.Gaps gaps() {
    return schema.isPresent() ? Hooks.Gaps.COMPARED : Hooks.Gaps.LOGGED;
  }

  /** The same, and schema changes replicate. */
  public StoreOptions withSchema(SchemaPace pace) {
    return with(next -> next.schema = Optional.of(pace));
  }

  /** The same with another size of the conflict log. */
  public StoreOptions withConflictRows(IntSupplier most) {
    return with(next -> next.conflictRows = most);
  }

  /** Reads schemas as the store has to see them. */
  public SchemaReader schemaReader() {
    return new SchemaReader(excluded);
  }

  public static StoreOptions defaults(String name) {
    return new StoreOptions(
            name,
            TablePatterns.NONE,
            DEFAULT_CONFLICT_ROWS,
            Duration.ofSeconds(1),
            InstantSource.system())
        .withSteadyClock(() -> Instant.EPOCH.plusNanos(System.nanoTime()));
  }

  /** True, except in the simulation. */
  public boolean keeps(SchemaRule rule) {
    return schema.isEmpty() || !schema.get().leftOut().contains(rule);
  }

  public boolean keeps(MergeRule rule) {
    return leftOut.isEmpty() || !leftOut.contains(rule);
  }

  public StoreOptions withHistoryBytes(long bytes) {
    return with(next -> next.historyBytes = bytes);
  }

  /** One of Marmot's bounds, as it holds under these options. */
  public int bound(int usual) {
    return Math.min(usual, maxBound);
  }

  /** For the simulation. */
  public StoreOptions withMaxBound(int bound) {
    return with(next -> next.maxBound = bound);
  }

  /** For the simulation. */
  public StoreOptions without(Set<MergeRule> rules) {
    return with(next -> next.leftOut = Set.copyOf(rules));
  }

  /** The same, but the cluster's settings replace the node's own values once there are any. */
  public StoreOptions following(Supplier<Optional<ClusterSettings>> settings) {
    Supplier<Optional<SharedOptions>> shared = () -> settings.get().map(ClusterSettings::options);
    return with(
        next ->
            next.conflictRows =
                () ->
                    shared
                        .get()
                        .map(SharedOptions::conflictRows)
                        .orElseGet(conflictRows::getAsInt));
  }

  private StoreOptions with(Consumer<Builder> change) {
    Builder next = new Builder();
    change.accept(next);
    return new StoreOptions(
        name,
        next.excluded,
        next.conflictRows,
        poll,
        clock,
        next.steadyClock,
        next.staging,
        next.valueFiles,
        next.maxRowBytes,
        next.keysOf,
        next.schema,
        next.historyBytes,
        next.maxBound,
        next.leftOut);
  }

  /** Begins with these options. */
  private final class Builder {
    private TablePatterns excluded = excluded();
    private IntSupplier conflictRows = conflictRows();
    private InstantSource steadyClock = steadyClock();
    private Optional<Path> staging = staging();
    private Optional<ValueFiles> valueFiles = valueFiles();
    private long maxRowBytes = maxRowBytes();
    private Optional<KeyOwner> keysOf = keysOf();
    private Optional<SchemaPace> schema = schema();
    private long historyBytes = historyBytes();
    private int maxBound = maxBound();
    private Set<MergeRule> leftOut = leftOut();
  }
}
