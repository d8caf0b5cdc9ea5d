package dev.marmot.sqlite.file.document;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * A leaf page of an FTS5 index whose entries have position lists (sqlite.org/fts5.html, "Segment
 * B-Tree Format"). Confined to one call.
 */
final class IndexLeaf {
  private static final int HEADER_BYTES = 4;

  private final ByteBuffer page;
  private final ByteBuffer footer;
  private final int size;

  private IndexLeaf(byte[] bytes) {
    page = ByteBuffer.wrap(bytes);
    size = Short.toUnsignedInt(page.getShort(2));
    footer = page.duplicate().position(size);
  }

  /** A copy in which every entry has the delete flag; empty if the bytes are no such page. */
  static Optional<byte[]> withDeleteFlags(byte[] bytes) {
    if (bytes.length < HEADER_BYTES) {
      return Optional.empty();
    }
    byte[] copy = bytes.clone();
    try {
      new IndexLeaf(copy).flagAll();
      return Optional.of(copy);
    } catch (BufferUnderflowException | IllegalArgumentException outsideThePage) {
      return Optional.empty();
    }
  }

  private void flagAll() {
    int firstRowid = Short.toUnsignedInt(page.getShort(0));
    int term = nextTerm(0);
    if (firstRowid != 0) {
      select(firstRowid, term);
      flagEntries(term);
    }
    for (boolean first = true; term < size; first = false) {
      int end = nextTerm(term);
      select(term, end);
      if (!first) {
        var unused = Varint.read(page); // bytes in common with the term before
      }
      skip(Varint.read(page));
      flagEntries(end);
      term = end;
    }
  }

  /** The footer has the distances between the terms. */
  private int nextTerm(int previous) {
    if (!footer.hasRemaining()) {
      return size;
    }
    long distance = Varint.read(footer);
    require(distance > 0 && distance < size - previous);
    return previous + (int) distance;
  }

  private void select(int from, int to) {
    require(from >= HEADER_BYTES);
    page.limit(to).position(from);
  }

  /** An entry is a rowid, twice the size of its position list plus the flag, and that list. */
  private void flagEntries(int end) {
    while (page.hasRemaining()) {
      var unused = Varint.read(page);
      long listBytes = Varint.read(page) >>> 1;
      int last = page.position() - 1;
      page.put(last, (byte) (page.get(last) | 1));
      // The last list may continue on the next page.
      skip(end == size ? Math.min(listBytes, page.remaining()) : listBytes);
    }
  }

  private void skip(long bytes) {
    require(bytes >= 0 && bytes <= page.remaining());
    page.position(page.position() + (int) bytes);
  }

  private static void require(boolean withinThePage) {
    if (!withinThePage) {
      throw new IllegalArgumentException("an offset is outside the page");
    }
  }
}
