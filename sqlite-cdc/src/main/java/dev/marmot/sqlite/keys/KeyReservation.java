package dev.marmot.sqlite.keys;

import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.schema.Autoincrement;
import dev.marmot.sqlite.schema.DatabaseSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the next key that SQLite will choose for an AUTOINCREMENT table in a run that belongs to
 * this node alone, in a cluster of format 2 or earlier that has not switched to {@link BlockTable}.
 * Confined to the thread of its connection.
 *
 * <p>SQLite takes the larger of the table's largest key and its number in {@code sqlite_sequence},
 * plus one, and reads both at the start of each INSERT, on every connection
 * (sqlite.org/autoinc.html). So the number is moved in the very transaction that brings rows of
 * other nodes; between any two statements of the application it is right.
 */
public final class KeyReservation implements AutoCloseable {
  private static final int ROOM_FOR_MORE = 4;

  private final KeyOwner owner;
  private final Connection connection;
  private final Map<String, Sequence> sequences = new HashMap<>();
  private List<String> tables = List.of();
  private int reserve;
  private @Nullable KeyRuns runs;
  private @Nullable SequenceTable stored;

  public KeyReservation(Connection connection, KeyOwner owner) {
    this.connection = connection;
    this.owner = owner;
    this.reserve = owner.reserve();
  }

  /** Reserves keys in all tables, in the connection's write transaction. */
  public static void once(
      Connection connection, KeyOwner owner, DatabaseSchema schema, ReplicaState state)
      throws SQLException {
    if (!owner.reservesIn(state.writers())) {
      return;
    }
    try (KeyReservation keys = new KeyReservation(connection, owner)) {
      keys.tables(Autoincrement.tables(connection, schema));
      keys.members(state.minEpoch().keySet());
      keys.reserve();
    }
  }

  /** Nobody will move the sequences for a while: from now on they have as much room as can be. */
  public void widen() {
    reserve = KeyOwner.MOST_RESERVE;
    sequences.clear();
  }

  /** What is known of one table's sequence: where it was left, and what this node takes of it. */
  private static final class Sequence {
    private long checked = -1;
    private long counted;
    private long taken;
    private long wanted = KeyRuns.SHORTEST;

    /** Keys were taken since the last look, all of them here. */
    Sequence seen(long now) {
      taken += Math.max(0, now - counted);
      counted = now;
      return this;
    }

    /** Moves on; what was taken since the last time tells how much will be needed. */
    long length() {
      wanted =
          Math.min(
              KeyRuns.LONGEST,
              Math.max(wanted / 2, Math.max(KeyRuns.SHORTEST, taken * ROOM_FOR_MORE)));
      taken = 0;
      return wanted;
    }

    /** The next key is this node's own. */
    void left(long at) {
      checked = at;
      counted = at;
    }
  }

  /**
   * The tables of the file whose keys SQLite chooses by sequence; they have changed.
   *
   * @param autoincrement their names, at most those that replicate
   */
  public void tables(List<String> autoincrement) throws SQLException {
    if (!tables.equals(autoincrement)) {
      tables = List.copyOf(autoincrement);
      sequences.keySet().retainAll(tables);
      close();
      // SQLite's own table may be gone with the last of them: some tools wipe the whole schema.
      stored = tables.isEmpty() ? null : new SequenceTable(connection);
    }
  }

  /**
   * Who chooses keys, besides the founders.
   *
   * @param known all origins that the order log knows
   */
  public void members(Collection<Integer> known) throws SQLException {
    Set<Integer> members = new HashSet<>(owner.founders());
    members.addAll(known);
    Optional<KeyRuns> now = KeyRuns.of(owner.node(), members);
    KeyRuns before = runs;
    runs = now.orElse(null);
    SequenceTable sequence = stored;
    if (before != null
        && now.isPresent()
        && before.slots() != now.get().slots()
        && sequence != null) {
      // Who has not heard of the new member yet still takes keys by the former rule.
      Map<String, Long> read = sequence.read();
      for (String table : tables) {
        long largest = sequence.largest(table, read);
        long next = now.get().next(before.beyond(largest), 1);
        sequence.goOnAt(table, next, read.getOrDefault(table, 0L), largest);
      }
    }
  }

  /**
   * Looks what the application took since the last time: in a transaction that holds the write
   * lock, before rows of others are written.
   */
  public void observe() throws SQLException {
    if (runs != null && stored != null) {
      stored
          .read()
          .forEach(
              (table, now) -> sequences.computeIfPresent(table, (name, known) -> known.seen(now)));
    }
  }

  /** Whether the application is about to leave the keys of this node. Takes no lock. */
  public boolean due() throws SQLException {
    return anyShort(1);
  }

  /** Whether it has also taken half of the keys that were left when more became due. */
  public boolean scarce() throws SQLException {
    return anyShort(2);
  }

  private boolean anyShort(int divisor) throws SQLException {
    KeyRuns mine = runs;
    if (mine == null || stored == null) {
      return false;
    }
    Map<String, Long> read = stored.read();
    return tables.stream()
        .anyMatch(table -> !fits(mine, table, read.getOrDefault(table, 0L), divisor));
  }

  private boolean fits(KeyRuns mine, String table, long sequence, int divisor) {
    Sequence known = sequences.get(table);
    // Nothing is looked up while the sequence stands where it was left.
    return known != null
        && (known.checked == sequence
            || mine.room(sequence + 1) >= Math.max(reserve, known.wanted / 2) / divisor);
  }

  /** Moves every sequence whose next key is not this node's own; before the commit. */
  public void reserve() throws SQLException {
    KeyRuns mine = runs;
    SequenceTable all = stored;
    if (mine == null || all == null) {
      return;
    }
    Map<String, Long> read = all.read();
    for (String table : tables) {
      long sequence = read.getOrDefault(table, 0L);
      Sequence known = sequences.computeIfAbsent(table, name -> new Sequence());
      if (!fits(mine, table, sequence, 1)) {
        long next = all.largest(table, read) + 1;
        long wanted = Math.max(2L * reserve, known.length());
        if (next < KeyRuns.LAST && mine.room(next) < wanted / 2) {
          long begin = mine.next(next, wanted);
          all.goOnAt(table, begin, sequence, next - 1);
          sequence = begin - 1;
        }
      }
      known.left(sequence);
    }
  }

  @Override
  public void close() throws SQLException {
    if (stored != null) {
      stored.close();
    }
  }
}
