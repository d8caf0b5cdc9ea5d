package dev.marmot.sqlite;

/**
 * A row whose key SQLite had chosen, and that got another one when it was ordered: another node had
 * inserted one under its own. Immutable.
 *
 * @param origin node that inserted it
 * @param file identity of that node's file
 * @param table the table's name
 * @param from key under which it was inserted
 * @param to key under which everybody has it
 * @param position order log index at which it moved
 */
public record RowMove(int origin, long file, String table, long from, long to, long position) {
  /**
   * In place of the origin, for an ordered row that has made way for the owner of its key. The id
   * of that node is then in place of the file.
   */
  public static final int EVICTED = Integer.MIN_VALUE;
}
