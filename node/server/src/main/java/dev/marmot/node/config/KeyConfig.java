package dev.marmot.node.config;

import dev.marmot.node.units.Booleans;
import dev.marmot.node.units.Lists;
import dev.marmot.sqlite.keys.KeyOwner;
import dev.marmot.sqlite.schema.TablePatterns;
import java.util.OptionalInt;

/**
 * How integer keys are dealt out to the nodes. Immutable.
 *
 * @param reserve rows that one statement can insert within a block; empty for the default
 * @param except tables whose keys are left to SQLite
 */
public record KeyConfig(Blocks blocks, OptionalInt reserve, TablePatterns except) {
  /** Which tables have key blocks. */
  public enum Blocks {
    OFF,
    /** As the file records: all in a new cluster, else those that declare AUTOINCREMENT. */
    ON,
    ALL
  }

  static KeyConfig read(ConfigValues values) {
    return new KeyConfig(
        values.read("key-blocks", KeyConfig::blocks).orElse(Blocks.ON),
        reserve(values),
        values
            .read("no-key-blocks", text -> TablePatterns.of(Lists.parse(text)))
            .orElse(TablePatterns.NONE));
  }

  private static OptionalInt reserve(ConfigValues values) {
    int rows = values.number("key-reserve", 0, KeyOwner.LEAST_RESERVE, KeyOwner.MOST_RESERVE);
    return rows == 0 ? OptionalInt.empty() : OptionalInt.of(rows);
  }

  private static Blocks blocks(String text) {
    if (text.equalsIgnoreCase("all")) {
      return Blocks.ALL;
    }
    if (!Booleans.isTrue(text) && !Booleans.isFalse(text)) {
      throw new IllegalArgumentException("must be on, all or off");
    }
    return Booleans.isTrue(text) ? Blocks.ON : Blocks.OFF;
  }
}
