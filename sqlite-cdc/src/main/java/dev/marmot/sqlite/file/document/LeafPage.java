package dev.marmot.sqlite.file.document;

import java.nio.ByteBuffer;
import java.util.function.IntSupplier;

/**
 * Reads the rowids in a leaf page of a table (sqlite.org/fileformat2.html, section 1.6). A page
 * does not say what it belongs to, so any bytes may come. Confined to one call.
 */
final class LeafPage {
  private static final int TABLE_LEAF = 13;
  private static final int HEADER_BYTES = 8;

  /** So much of a record is in its cell, whatever the page size is. */
  private static final int LOCAL_BYTES = 32;

  private final ByteBuffer page;
  private final IntSupplier bytes = this::next;
  private int at;

  private LeafPage(ByteBuffer page) {
    this.page = page;
  }

  /** Adds the rowids of a leaf page, unless its rows have more than so many columns. */
  static void addRowids(ByteBuffer page, int mostColumns, RowidRanges found) {
    int cells = Short.toUnsignedInt(page.getShort(3));
    if (page.get(0) != TABLE_LEAF || cells == 0 || HEADER_BYTES + 2 * cells > page.limit()) {
      return;
    }
    LeafPage leaf = new LeafPage(page);
    long first = leaf.rowid(0);
    if (leaf.leastColumns() > mostColumns) {
      return;
    }
    long last = first;
    for (int cell = 1; cell < cells; cell++) {
      long rowid = leaf.rowid(cell);
      if (rowid <= last || rowid != last + 1) {
        found.add(first, last);
        first = rowid;
      }
      last = rowid;
    }
    found.add(first, last);
  }

  /** Leaves the position at the cell's record. */
  private long rowid(int cell) {
    at = Short.toUnsignedInt(page.getShort(HEADER_BYTES + 2 * cell));
    var unused = varint(); // the size of the record
    return varint();
  }

  /** The header of a record is its size and one varint for each column. */
  private int leastColumns() {
    int begin = at;
    long end = begin + Math.min(LOCAL_BYTES, varint());
    int columns = 0;
    while (at < end) {
      columns += next() < 0x80 ? 1 : 0;
    }
    return columns;
  }

  private long varint() {
    return Varint.read(bytes);
  }

  private int next() {
    int place = at++;
    return place < page.limit() ? Byte.toUnsignedInt(page.get(place)) : 0;
  }
}
