package dev.marmot.sqlite.file.keys;

import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.file.settings.ClusterSettings;
import dev.marmot.sqlite.file.settings.SharedOptions;
import dev.marmot.sqlite.schema.TablePatterns;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeSet;

/**
 * The key blocks of this node in all tables (docs/internals/sqlite.md#key-blocks). Immutable.
 *
 * @param low the rule of a table whose keys are below {@link #SMALL_FROM}
 * @param high that of the others
 * @param except tables whose keys are left to SQLite
 */
public record KeyLayout(BlockRule low, BlockRule high, TablePatterns except) {
  /** Rows that one statement can insert within a block, unless set otherwise. */
  public static final int DEFAULT_RESERVE = 1_000;

  /** From this key on a table has small blocks by default, so that its keys stay below 2^31. */
  public static final long SMALL_FROM = 1_000_000_000;

  /** A stopped node can go on in large blocks for so many keys before it meets small ones. */
  private static final long SHRINK_MARGIN = 10_000_000;

  /** The same for any other change of the rule, unless that is fewer than so many periods. */
  private static final long MARGIN = 100_000;

  private static final int MARGIN_PERIODS = 100;

  /** Empty when the node needs no blocks: it is alone, or one node writes. */
  public static Optional<KeyLayout> of(
      KeyOwner owner, Optional<ClusterSettings> settings, ReplicaState state) {
    NavigableSet<Integer> members =
        new TreeSet<>(settings.map(ClusterSettings::founders).orElse(owner.founders()));
    members.addAll(state.minEpoch().keySet());
    members.removeIf(it -> state.minEpochOf(it) == ReplicaState.REMOVED);
    members.add(owner.node());
    if (members.size() == 1 || !owner.reservesIn(state.writers())) {
      return Optional.empty();
    }

    Place place =
        new Place(
            members.size(),
            members.headSet(owner.node()).size(),
            (1L << Integer.SIZE) + List.copyOf(members).hashCode());
    SharedOptions options = settings.map(ClusterSettings::options).orElse(owner.options());
    OptionalInt reserve = options.keyReserve();
    BlockRule large = place.skipping(reserve.orElse(DEFAULT_RESERVE));
    return Optional.of(
        new KeyLayout(
            large,
            reserve.isPresent() ? large : place.tight(KeyOwner.LEAST_RESERVE),
            options.noKeyBlocks()));
  }

  private record Place(int places, int place, long members) {
    /** Has room for a statement whose rows are all skipped, and for the one after it. */
    BlockRule skipping(long reserve) {
      return rule(3 * reserve, reserve);
    }

    /** Has room for one statement. */
    BlockRule tight(long reserve) {
      return rule(reserve + reserve / 2, reserve / 2 + 1);
    }

    private BlockRule rule(long length, long span) {
      return new BlockRule(places * length, place * length + 1, length, span, members);
    }
  }

  /** Whether a table can have this rule. */
  public boolean has(BlockRule rule) {
    return rule.equals(low) || rule.equals(high);
  }

  /**
   * The same blocks, each of which takes only one statement. The keys after any row of this node
   * are then free for a rebuilt table on another node, which goes on after its largest key.
   */
  public KeyLayout spread() {
    return new KeyLayout(low.withSpan(1), high.withSpan(1), except);
  }

  /** The first block above a key, in a table in which this node had none. */
  public Block above(long number, String table, long floor, long used) {
    return Math.max(floor, used) < SMALL_FROM || low.equals(high)
        ? Block.above(number, table, low, floor, used)
        : Block.above(number, table, high, Math.max(floor, SMALL_FROM + SHRINK_MARGIN), used);
  }

  /** The same block, or one of this layout that no node under the block's own rule reaches. */
  public Block continuing(Block block) {
    BlockRule rule = block.rule();
    if (rule.equals(block.last() < SMALL_FROM ? low : high)) {
      return block;
    }
    long reached = Math.max(block.used(), block.last());
    // The block may be a copy of another node's.
    boolean fits = rule.fits(low) || rule.fits(high);
    long margin = fits ? 0 : Math.max(MARGIN, MARGIN_PERIODS * rule.period());
    return above(block.number(), block.table(), reached + margin, block.used());
  }
}
