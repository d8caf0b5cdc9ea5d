package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowKey;
import dev.marmot.sqlite.kept.KeptRows;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.table.RowsRead;
import java.sql.SQLException;
import java.util.Map;

/**
 * What the rows of one apply transaction share. Confined to the applier thread.
 *
 * @param read rows that the transaction has read and not written since
 * @param vacated rows that made room for others
 * @param hiddenValues by the table's name, where an image was compared with hidden rows
 * @param parkedValues the same for parked rows
 */
record RowContext(
    OpenTransaction open,
    WriteSide side,
    RowsRead read,
    Vacated vacated,
    Map<String, HiddenValues> hiddenValues,
    Map<String, HiddenValues> parkedValues) {

  HiddenValues parked(TableWriter table) throws SQLException {
    HiddenValues known = parkedValues.get(table.schema().name());
    if (known == null) {
      known = new HiddenValues(table.unique(), Map.of());
      for (RowKey key : kept().parked().keys()) {
        if (key.table().equals(Sql.fold(table.schema().name()))) {
          known.add(key, kept().parked().get(key).orElseThrow().image());
        }
      }
      parkedValues.put(table.schema().name(), known);
    }
    return known;
  }

  HiddenValues hidden(TableWriter table, Map<RowKey, RowImage> hidden) {
    return hiddenValues.computeIfAbsent(
        table.schema().name(), unused -> new HiddenValues(table.unique(), hidden));
  }

  KeptRows kept() {
    return side.kept();
  }
}
