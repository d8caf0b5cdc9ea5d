package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.file.kept.KeptRows;
import dev.marmot.sqlite.file.table.RowsRead;

/**
 * What the rows of one apply transaction share. Confined to the applier thread.
 *
 * @param read rows that the transaction has read and not written since
 * @param vacated rows that made room for others
 */
record RowContext(OpenTransaction open, WriteSide side, RowsRead read, Vacated vacated) {

  KeptRows kept() {
    return side.kept();
  }
}
