package dev.marmot.node.simulation;

/**
 * Who votes in a log, by the names of the copies, as bits. While a change is under way it also
 * takes a majority of those of before (Raft §6). Immutable.
 *
 * @param before 0 when no change is under way
 */
record Voters(long now, long before) {
  /** What a new copy knows: it waits until somebody makes it a member. */
  static final Voters NOBODY = new Voters(0, 0);

  /** More than any number of a node. */
  static final int NODES = 8;

  /** The nodes with which a cluster begins. */
  static Voters founders(int nodes) {
    return new Voters((1L << (nodes + 1)) - 2, 0);
  }

  /** The name of a copy that takes the place of a lost one: that one's votes are not its own. */
  static int successor(int name) {
    if (name + NODES >= Long.SIZE) {
      throw new IllegalStateException("no names are left for node " + name % NODES);
    }
    return name + NODES;
  }

  static long bit(int name) {
    return 1L << name;
  }

  /** All names that a node ever had, or will have. */
  static long allOf(int node) {
    return 0x0101010101010101L << node;
  }

  boolean contains(int name) {
    return ((now | before) & bit(name)) != 0;
  }

  /** Whether these decide. */
  boolean decide(long names) {
    return isMajority(names, now) && (before == 0 || isMajority(names, before));
  }

  static boolean isMajority(long names, long of) {
    return Long.bitCount(names & of) > Long.bitCount(of) / 2;
  }

  /** Those who hold something, if newcomers stood for the members whose place they will take. */
  static long inPlaceOfOthers(long holders, long newcomers, Voters voters) {
    long counted = holders;
    for (long left = holders & newcomers; left != 0; left &= left - 1) {
      counted |= Long.lowestOneBit(voters.now & ~counted);
    }
    return counted;
  }

  boolean isJoint() {
    return before != 0;
  }

  /** The first step of a change. */
  Voters joint(long next) {
    return new Voters(next, now);
  }

  /** The second one. */
  Voters settled() {
    return new Voters(now, 0);
  }

  @Override
  public String toString() {
    return "%x%s".formatted(now, before == 0 ? "" : " from %x".formatted(before));
  }
}
