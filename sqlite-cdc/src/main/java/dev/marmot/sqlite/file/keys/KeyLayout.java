package dev.marmot.sqlite.file.keys;

import com.google.common.collect.Maps;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.file.settings.ClusterSettings;
import dev.marmot.sqlite.file.settings.SharedOptions;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TablePatterns;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeSet;

/**
 * The key blocks of this node in all tables (docs/internals/sqlite.md#key-blocks). Immutable.
 *
 * @param low the rule of a table whose keys are below {@link #SMALL_FROM}
 * @param high that of the tables up to {@link #LARGE_FROM}
 * @param enlarged the same for the tables in which a statement has needed more room, by their
 *     folded names
 * @param except tables whose keys are left to SQLite
 */
public record KeyLayout(
    BlockRule low, BlockRule high, Map<String, BlockRule> enlarged, TablePatterns except) {
  /** Rows that one statement can insert within a block, unless set otherwise. */
  public static final int DEFAULT_RESERVE = 1_000;

  /** From this key on a table has small blocks by default, so that its keys stay below 2^31. */
  public static final long SMALL_FROM = 1_000_000_000;

  /** An application that has such a key has 64 bits for them, so the blocks are large again. */
  public static final long LARGE_FROM = 1L << 31;

  /** A stopped node can go on for so many keys beyond either bound before it meets other blocks. */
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
    Map<String, Integer> reserves =
        settings.filter(_ -> reserve.isEmpty()).map(ClusterSettings::reserves).orElse(Map.of());
    return Optional.of(
        new KeyLayout(
            large,
            reserve.isPresent() ? large : place.tight(KeyOwner.LEAST_RESERVE),
            Map.copyOf(Maps.transformValues(reserves, rows -> place.tight(rows))),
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

  /** Whether the block's table can have its rule. */
  public boolean has(Block block) {
    return block.rule().equals(low) || block.rule().equals(high(block.table()));
  }

  private BlockRule high(String table) {
    return enlarged.getOrDefault(Sql.fold(table), high);
  }

  private BlockRule ruleAt(String table, long key) {
    return key < SMALL_FROM || key >= LARGE_FROM ? low : high(table);
  }

  /**
   * The same blocks, each of which takes only one statement. The keys after any row of this node
   * are then free for a rebuilt table on another node, which goes on after its largest key.
   */
  public KeyLayout spread() {
    return new KeyLayout(
        low.withSpan(1),
        high.withSpan(1),
        Map.copyOf(Maps.transformValues(enlarged, it -> it.withSpan(1))),
        except);
  }

  /** The first block above a key, in a table in which this node had none. */
  public Block above(long number, String table, long floor, long used) {
    long key = Math.max(floor, used);
    long bound = key < LARGE_FROM ? SMALL_FROM : LARGE_FROM;
    long clear =
        key < SMALL_FROM || low.equals(high) ? floor : Math.max(floor, bound + SHRINK_MARGIN);
    return Block.above(number, table, ruleAt(table, key), clear, used);
  }

  /** The same block, or one of this layout that no node under the block's own rule reaches. */
  public Block continuing(Block block) {
    BlockRule rule = block.rule();
    if (rule.equals(ruleAt(block.table(), block.last()))) {
      return block;
    }
    if (block.used() == 0) { // any key that a stopped node has used meanwhile can still move
      boolean aboveSeeds = block.first() > rule.home();
      return block.hasSeeds()
          ? Block.ofSeeds(block.number(), block.table(), this, 0)
          : above(block.number(), block.table(), aboveSeeds ? low.seeds() : 0, 0);
    }
    long reached = Math.max(block.used(), block.last());
    // The block may be a copy of another node's.
    boolean fits = rule.fits(low) || rule.fits(high(block.table()));
    long margin = fits ? 0 : Math.max(MARGIN, MARGIN_PERIODS * rule.period());
    return above(block.number(), block.table(), reached + margin, block.used());
  }
}
