package dev.marmot.node.config;

import dev.marmot.node.common.units.Lists;
import dev.marmot.sqlite.file.keys.KeyOwner;
import dev.marmot.sqlite.schema.TablePatterns;
import java.util.OptionalInt;

/**
 * How integer keys are dealt out to the nodes. Immutable.
 *
 * @param reserve rows that one statement can insert within a block; empty for the default
 * @param except tables whose keys are left to SQLite
 */
public record KeyConfig(OptionalInt reserve, TablePatterns except) {

  static KeyConfig read(ConfigValues values) {
    return new KeyConfig(
        reserve(values),
        values
            .read("no-key-blocks", text -> TablePatterns.of(Lists.parse(text)))
            .orElse(TablePatterns.NONE));
  }

  private static OptionalInt reserve(ConfigValues values) {
    int rows = values.number("key-reserve", 0, KeyOwner.LEAST_RESERVE, KeyOwner.MOST_RESERVE);
    return rows == 0 ? OptionalInt.empty() : OptionalInt.of(rows);
  }
}
