package dev.marmot.sqlite;

import java.util.EnumSet;
import java.util.ServiceLoader;
import java.util.Set;

/**
 * The protocol's own numbers, and which of its rules are kept. Nodes always run {@link #ALL}; the
 * simulation makes the numbers small, and leaves a rule out to show that it then finds a violation.
 * Immutable.
 *
 * @param windowKeys keys that the writer window always remembers; the same on all nodes
 * @param maxWindowKeys keys up to which it grows for a lagging origin; the same on all nodes
 * @param pieceBytes uncompressed bytes up to which a chunk gathers rows
 * @param chunkBytes most bytes of one chunk, so that it fits a raft log entry
 */
public record ProtocolRules(
    int windowKeys, long maxWindowKeys, int pieceBytes, int chunkBytes, Set<Rule> leftOut) {
  /**
   * A lookup among that many needs 13 bytes of heap for each key, in the file and in the mirror.
   */
  private static final int MAX_WINDOWS = 40;

  /** Uncompressed bytes up to which a piece gathers rows; a bigger row is alone in its piece. */
  public static final int PIECE_BYTES = 256 << 10;

  /** What every node runs. */
  public static final ProtocolRules ALL =
      new ProtocolRules(100_000, PIECE_BYTES, 384 << 10, planted());

  /**
   * Rules that a test leaves out of a real node. Only the test class path has a provider, so no
   * option or property makes the shipped jar leave one out.
   */
  public interface Omissions {
    Set<Rule> rules();
  }

  private static Set<Rule> planted() {
    return ServiceLoader.load(Omissions.class, Omissions.class.getClassLoader())
        .findFirst()
        .map(Omissions::rules)
        .orElse(Set.of());
  }

  public ProtocolRules {
    leftOut = Set.copyOf(leftOut);
  }

  public ProtocolRules(int windowKeys, int pieceBytes, int chunkBytes, Set<Rule> leftOut) {
    this(windowKeys, (long) MAX_WINDOWS * windowKeys, pieceBytes, chunkBytes, leftOut);
  }

  public boolean keep(Rule rule) {
    return !leftOut.contains(rule);
  }

  /** The rules that can be left out, each with its reason in docs/internals/protocol.md. */
  public enum Rule {
    /** A start of the origin opens an epoch that was never used before. */
    NEW_EPOCH_AT_START,
    /** A part of an epoch is drawn at random: no other life of the node ever opens the same. */
    DRAWN_EPOCHS,
    /** A node that meets an epoch of its own that its directory did not open stops. */
    FOREIGN_EPOCH_STOPS,
    /** A file whose change log has other rows than those that it sent is an older copy. */
    MARKED_CHANGES,
    /** An origin whose epoch somebody ended opens a new one. */
    REOPEN_ENDED_EPOCH,
    /** Capture only after the own epoch is applied. */
    CAPTURE_WHEN_READY,
    /** Capture only what is newer than the newest applied change set covers. */
    CAPTURE_AFTER_MAX_SEQ,
    /** What was captured survives a power loss before it is proposed. */
    SYNC_BEFORE_SENDING,
    /** A record is proposed only after all its chunks are committed. */
    CHUNKS_BEFORE_RECORD,
    /** Records of ended epochs have no effect. */
    OLD_EPOCHS_ARE_DEAD,
    /** A record that does not follow the newest one of its origin has no effect. */
    NO_GAPS,
    /** A record that was applied has no effect again. */
    EACH_ONCE,
    /** A record waits until all its chunks are here. */
    ALL_CHUNKS,
    /** The numbers of the change log belong to one file. */
    FILE_IDENTITY,
    /** Logs are purged by a state that survives a power loss. */
    PURGE_BY_DURABLE_STATE,
    /** A chunk stays in the log until its change set is settled. */
    PURGE_SETTLED_ONLY,
    /** A copy skips a hole only when the position says that nothing of it is needed. */
    SKIP_ONLY_WHAT_IS_OLD,
    /**
     * Or when the donor of the snapshot that is needed first waits until its writes are ordered.
     */
    SKIP_AHEAD_FOR_THE_DONOR,
    /** A node that stands before the floor of an own copy raises no floor. */
    PURGE_NOT_BEFORE_OWN_FLOOR,
    /**
     * A node that stands before the floor of an own copy applies nothing until it has installed.
     */
    OWN_FLOOR_HOLDS_BACK,
    /** The records up to where the pending rows have come back belong to the snapshot. */
    DONOR_SENDS_THE_TAIL,

    /** An install takes over what is applied of each origin, the epochs, and the writers. */
    INSTALL_WITH_BOOKKEEPING,
    /** An install deletes the change log rows that the snapshot covers. */
    INSTALL_TRIMS_CHANGE_LOG,
    /** The epoch of an origin that left chunks behind is ended. */
    EXPIRY,
    /** Nothing is applied behind an entry that cannot be had at the moment. */
    READ_SAYS_WHICH,
    /** Bytes that are no entry have no effect, on every node. */
    PASS_OVER_UNREADABLE,
    /** A record of an origin that never opened an epoch has no effect. */
    RECORDS_OF_MEMBERS,
    /** An image that its origin kept a foreign one away from counts as concurrent. */
    OVER,
    /** A new row leaves the key that SQLite chose if another node has given it, too. */
    INSERTED_ROWS_MOVE,
    /** What its origin writes of a row that moved, and did not know it, is about that row. */
    CHANGES_FOLLOW_THE_ROW,
    /** The origin of a row that moves has it under the new key, too. */
    ORIGIN_MOVES_ITS_ROWS,
    /** What holds the key of such a row, and was sent before its origin knew, holds the new one. */
    REFERENCES_FOLLOW,
    /** So does what is not sent yet. */
    PENDING_REFERENCES_FOLLOW,
    /** The conflict log has the old and the new key of a row that moved. */
    NEW_KEYS_ARE_TOLD,
    /** What is pending of rows that moved in a snapshot is so under the new keys. */
    INSTALL_MOVES,
    /** Every node keeps a row that a concurrent write replaces. */
    CONFLICTS_EVERYWHERE,
    /** An install remembers what the snapshot has under pending keys. */
    INSTALL_HIDES,
    /** A node takes from the others what its conflict log lacks. */
    LEARN_CONFLICTS,
    /** An own change set waits in memory only if it changes no row when it is applied. */
    ECHOES_CHANGE_NOTHING,
    /** The writer window and the history reach back to the watermark of each origin. */
    WATERMARKS_HOLD_THE_WINDOW,
    /** An install marks pending keys whose newest foreign image was not seen. */
    INSTALL_SKIPS,
    /** A term has an effect only if it follows the present one. */
    TERMS_FOLLOW,
    /** A term ends the epoch of each node that it fences. */
    TERM_ENDS_EPOCHS,
    /** A standby sends no rows and no schema changes. */
    STANDBY_SENDS_NOTHING,
    /** A node with unsent commits does not apply the term that fences it. */
    FENCED_NODE_STOPS,
    /** A standby with unsent commits applies nothing. */
    STANDBY_STOPS,
    /** A snapshot from behind such a term removes the unsent commits, too. */
    INSTALL_ROLLS_BACK,
    /** The application cannot write between that removal and the end of the installation. */
    ROLLBACK_REFUSES_WRITES,
    /** No part of a single writer's transaction counts before the last one is in the order log. */
    PARTS_AWAIT_THE_LAST,
    /** A kept row of a deposed primary takes no unique value from a row of its successor. */
    UNSENT_ROWS_YIELD,
    /** No commit is confirmed that a rollback may have removed. */
    ROLLBACK_FAILS_RECEIPTS,
    /** A key that holds the key of a row that moves follows it, as in a join table. */
    KEYS_FOLLOW,
    /** So does one that is not sent yet. */
    PENDING_KEYS_FOLLOW,
    /** SQLite chooses no key that another node has used, also where that row is not stored. */
    USED_KEYS_ARE_SKIPPED,
    /** A row in its origin's block keeps its key: an earlier one that has overrun moves. */
    OWNERS_KEEP_THEIR_KEYS,
    /** The ordered rows that hold the key of such a row follow it. */
    ORDERED_REFERENCES_FOLLOW,
    /** So does what other nodes have captured before they knew of it. */
    CHANGES_FOLLOW_EVICTIONS,
    /** The same for what is pending on a node that learns of it by a snapshot. */
    INSTALL_EVICTS,
    /** Rows that move keep their order. */
    MOVED_ROWS_ASCEND,
    /** Beyond the writer window a row keeps its key unless another node can have taken it. */
    FORGOTTEN_ROWS_STAY,
    /** And it moves if one can. */
    INSERTS_ARE_REMEMBERED,
    /** The records of all parts of a large transaction are proposed in one entry. */
    PARTS_SHARE_AN_ENTRY,
    /** So is the record of a first part that changes the schema. */
    SCHEMA_JOINS_ITS_PARTS,
    /** The mirror decides about the parts, and the file follows them, as one change set. */
    PARTS_ARE_DECIDED_AS_ONE,

    /** The origin captures again only when it has applied that entry. */
    CAPTURE_AFTER_PARTS,
    /** The oldest transactions of a backlog travel alone only if no later one has their keys. */
    PREFIX_IS_UNTOUCHED,
    /** An entry with too many keys to remember makes the node forget all earlier writers. */
    OVERFLOW_FORGETS_WRITERS;

    /** Those that the simulation of Raft and its scripts cover; the others need SQLite files. */
    public static Set<Rule> ofLogs() {
      return EnumSet.range(NEW_EPOCH_AT_START, RECORDS_OF_MEMBERS);
    }

    /** Those by which the state machine decides about rows. */
    public static Set<Rule> ofRows() {
      return EnumSet.range(OVER, INSTALL_SKIPS);
    }

    /** Those that matter only where tables have key blocks. */
    public static Set<Rule> ofKeyBlocks() {
      return EnumSet.range(KEYS_FOLLOW, INSERTS_ARE_REMEMBERED);
    }

    /** Those that matter only for transactions that exceed a change set. */
    public static Set<Rule> ofLargeTransactions() {
      return EnumSet.range(PARTS_SHARE_AN_ENTRY, OVERFLOW_FORGETS_WRITERS);
    }

    /** Those that matter only in a cluster with a primary. */
    public static Set<Rule> ofTerms() {
      return EnumSet.range(TERMS_FOLLOW, ROLLBACK_FAILS_RECEIPTS);
    }
  }
}
