package dev.marmot.sqlite.file.triggers;

import dev.marmot.sqlite.file.db.Query;
import dev.marmot.sqlite.file.db.Statements;
import dev.marmot.sqlite.file.keys.Block;
import dev.marmot.sqlite.file.keys.BlockTable;
import dev.marmot.sqlite.file.keys.BlockTable.Counter;
import dev.marmot.sqlite.file.keys.KeyLayout;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Finds the block in which each table goes on after a change of the schema. Confined to one
 * transaction.
 */
final class BlockPlacement {
  private final Connection connection;
  private final BlockTable blocks;
  private final KeyLayout layout;

  /** Before the cluster has begun, every node may be creating the same tables. */
  private final boolean begun;

  private final Map<Long, Block> former;
  private final Map<String, Counter> counters;
  private final Set<Long> placed = new HashSet<>();

  BlockPlacement(Connection connection, BlockTable blocks, KeyLayout layout, boolean begun)
      throws SQLException {
    this.begun = begun;
    this.connection = connection;
    this.blocks = blocks;
    this.layout = layout;
    this.former = blocks.all();
    this.counters = blocks.counters();
  }

  /**
   * @param cause {@link KeyBlocks.Cause#FIRST_START} also for a table that had its triggers
   */
  void place(TableSchema table, KeyBlocks.Cause cause) throws SQLException {
    Counter counter = counters.getOrDefault(table.name(), Counter.NONE);
    long largest = Math.max(0, blocks.largestKey(table.name()));
    Optional<Block> known = Optional.ofNullable(former.get(table.id())).or(() -> rebuilt(table));
    boolean created = cause == KeyBlocks.Cause.APPLICATION;
    if (created && known.isPresent()) {
      logInserted(table, known.get());
    }
    boolean isStartValue =
        known
            .map(block -> block.isStartValue(largest, counter.largest()))
            .orElse(created && counter.largest() > largest);
    if (isStartValue) {
      logStartValue(table, counter.largest());
    }
    long reached = Math.max(largest, counter.largest());
    blocks.enter(
        known
            .map(block -> block.of(table.id(), table.name()))
            .map(block -> block.past(isStartValue ? reached : largest, counter.largest()))
            .map(layout::continuing)
            .orElseGet(() -> first(table, cause, reached)),
        counter);
    placed.add(table.id());
  }

  private Optional<Block> rebuilt(TableSchema table) {
    return former.values().stream()
        .filter(block -> Sql.fold(block.table()).equals(Sql.fold(table.name())))
        .findFirst();
  }

  private Block first(TableSchema table, KeyBlocks.Cause cause, long used) {
    return switch (cause) {
      case APPLICATION ->
          begun
              ? Block.ofSeeds(table.id(), table.name(), layout, used)
              : layout.above(table.id(), table.name(), 0, used);
      case REPLICATION -> Block.aboveSeeds(table.id(), table.name(), layout, used);
      case FIRST_START -> layout.above(table.id(), table.name(), 0, used);
    };
  }

  /**
   * Logs what a rebuilt table got before it had triggers again as inserts, so that these rows can
   * move. Another node may have used a key of this node's block, too. Seeds never move.
   */
  private void logInserted(TableSchema table, Block before) throws SQLException {
    String sql =
        """
    INSERT INTO main.%1$s(mark,tbl,k0) SELECT %2$s,?1,%3$s FROM main.%4$s AS t WHERE %3$s>?2
    AND %3$s NOT IN (SELECT k0 FROM main.%1$s WHERE abs(tbl)%%%5$d=?3)"""
            .formatted(
                HookSql.LOG,
                HookSql.MARK,
                "t." + Sql.quote(table.key().get(0).name()),
                Sql.quote(table.name()),
                HookSql.RESENT);
    try (Query log = new Query(connection, sql)) {
      log.bind(1, -table.id() - HookSql.NUMBERED)
          .bind(2, before.hasSeeds() ? Math.max(before.used(), before.last()) : before.used())
          .bind(3, before.number());
      StandbyTrigger.bypass(connection, log::update);
    }
  }

  /** Every node goes on above a key that was deleted. */
  private void logStartValue(TableSchema table, long key) throws SQLException {
    Statements.execute(
        connection,
        "INSERT INTO main.%s(mark,tbl,k0) VALUES(%s,%d,%d)"
            .formatted(HookSql.LOG, HookSql.MARK, HookSql.RESENT + table.id(), key));
  }

  /** Forgets the tables that are gone. */
  void removeOthers() throws SQLException {
    for (Block block : former.values()) {
      if (!placed.contains(block.number())) {
        blocks.remove(block);
      }
    }
  }
}
