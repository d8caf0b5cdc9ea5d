package dev.marmot.sqlite.machine;

import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.KeyReference;
import dev.marmot.sqlite.KeyReference.NewKeys;
import dev.marmot.sqlite.Moved;
import dev.marmot.sqlite.Placed;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ProtocolRules.Rule;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowMove;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.mirror.WriterWindow;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * Where the rows of an accepted change set belong (docs/internals/protocol.md#rows-that-move). Two
 * nodes for which SQLite chooses a key give the same one to two rows. Both stay: the one that is
 * ordered later gets another key, on every node, and what its origin writes under the old one, or
 * about it, until it knows that goes there, too. A function of what is ordered. Confined to the
 * applier thread.
 */
public final class RowidRules {
  private final ApplyTransaction tx;
  private final WriterWindow window;
  private final ProtocolRules rules;

  private final InsertedKeys inserted;

  public RowidRules(ApplyTransaction tx, WriterWindow window, ProtocolRules rules) {
    this(tx, window, rules, new InsertedKeys(tx));
  }

  RowidRules(ApplyTransaction tx, WriterWindow window, ProtocolRules rules, InsertedKeys inserted) {
    this.inserted = inserted;
    this.tx = tx;
    this.window = window;
    this.rules = rules;
  }

  /** Finds it out; writes nothing but which new keys are given. */
  public Placed place(ChangeSet captured) {
    ChangeSet changes = withReusedRowids(captured);
    Places places = new Places(changes);
    places.decide();
    if (places.moving.isEmpty() && !tx.remembersMoves(changes.origin())) {
      return new Placed(changes, List.of(), places.evicted);
    }
    List<Moved> moved = new ArrayList<>();
    List<RowImage> rows = new ArrayList<>(changes.rows().size());
    for (RowImage image : changes.rows()) {
      RowImage there = places.place(image);
      if (places.moves(image)) {
        there = there.unseeing();
        moved.add(new Moved(image, there));
      }
      rows.add(there);
    }
    return new Placed(changes.with(rows), moved, places.evicted);
  }

  /**
   * In a table without a key, SQLite gives the rowid of a deleted row to the next one. Such a row
   * replaces the old one, unless another node has put a new row there, too.
   */
  private ChangeSet withReusedRowids(ChangeSet changes) {
    Predicate<RowImage> collides =
        it ->
            it.shape().rowidKey()
                && it.reusesKey()
                && window.insertedAt(it.keyHash(), changes.base(), changes.origin(), changes.file())
                    >= 0;
    return window.hasUnseen(changes) && changes.rows().stream().anyMatch(collides)
        ? changes.with(
            changes.rows().stream()
                .map(it -> collides.test(it) ? it.numbered(true, it.ownership()) : it)
                .toList())
        : changes;
  }

  static NewKeys newKeys(List<RowMove> moves) {
    Map<String, Map<Long, Long>> keys = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    moves.forEach(
        it -> keys.computeIfAbsent(it.table(), name -> new HashMap<>()).put(it.from(), it.to()));
    return (table, key) -> lookUp(keys, table, key);
  }

  private static OptionalLong lookUp(Map<String, Map<Long, Long>> keys, String table, long key) {
    Long now = keys.getOrDefault(table, Map.of()).get(key);
    return now == null ? OptionalLong.empty() : OptionalLong.of(now);
  }

  /**
   * An image after rows have got new keys.
   *
   * @param referenced the new keys of the rows that it references
   * @param own that of its own row
   */
  static RowImage follow(
      ApplyTransaction tx, ProtocolRules rules, RowImage image, NewKeys referenced, NewKeys own) {
    List<KeyReference> references =
        rules.keep(Rule.REFERENCES_FOLLOW) ? tx.references(image) : List.of();
    RowImage there =
        references.isEmpty()
            ? image
            : image.converted(values -> KeyReference.follow(values, references, referenced));
    List<SqliteValue> followed =
        rules.keep(Rule.KEYS_FOLLOW)
            ? KeyReference.followInKey(image.key(), references, referenced)
            : image.key();
    if (!followed.equals(image.key())) {
      return tx.under(there, followed);
    }
    OptionalLong key =
        image.rowid().isPresent()
            ? own.of(image.table(), image.rowid().getAsLong())
            : OptionalLong.empty();
    return key.isPresent() ? tx.under(there, key.getAsLong()) : there;
  }

  /** Where the rows are that one change set names. */
  private final class Places {
    private final ChangeSet changes;

    /** New keys of the rows that this change set moves, by table and old key. */
    private final Map<String, Map<Long, Long>> moving =
        new TreeMap<>(String.CASE_INSENSITIVE_ORDER);

    private final List<Moved> evicted = new ArrayList<>();

    /** Whether {@link #place} has met the key of an evicted row. */
    private boolean followsEviction;

    private Places(ChangeSet changes) {
      this.changes = changes;
    }

    /** Finds the keys under which somebody else has written, and gives out new ones. */
    private void decide() {
      Map<String, List<RowImage>> colliding = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
      for (RowImage image : changes.rows()) {
        if (collides(image)) {
          colliding.computeIfAbsent(image.table(), table -> new ArrayList<>()).add(image);
        }
      }
      MoveTargets targets = new MoveTargets(tx, inserted, rules, changes);
      targets.closeEntered();
      for (List<RowImage> rows : colliding.values()) {
        rows.sort(Comparator.comparingLong(it -> it.rowid().orElseThrow()));
        long[] keys = targets.of(rows);
        for (int i = 0; i < keys.length; i++) {
          RowImage row = rows.get(i);
          if (evicts(row)) {
            evicted.add(new Moved(row.keyOnly(), tx.under(row.keyOnly(), keys[i])));
          } else {
            moving
                .computeIfAbsent(row.table(), table -> new HashMap<>())
                .put(row.rowid().orElseThrow(), keys[i]);
          }
        }
      }
    }

    private boolean collides(RowImage image) {
      OptionalLong key = image.movable() ? image.rowid() : OptionalLong.empty();
      return key.isPresent()
          && window.isUnseen(changes, image, rules)
          && moved(image.table(), key.getAsLong(), Rule.CHANGES_FOLLOW_THE_ROW).isEmpty()
          && !staysBeyondWindow(image)
          && rules.keep(Rule.INSERTED_ROWS_MOVE);
    }

    /** A row that is gone again needs no key. */
    private boolean evicts(RowImage image) {
      return !image.tombstone()
          && inserted.mayEvict(changes.origin(), image)
          && rules.keep(Rule.OWNERS_KEEP_THEIR_KEYS);
    }

    private boolean staysBeyondWindow(RowImage image) {
      return image.ownership() != RowImage.KeyOwnership.NONE
          && rules.keep(Rule.FORGOTTEN_ROWS_STAY)
          && window.isForgotten(changes, image)
          && !(rules.keep(Rule.INSERTS_ARE_REMEMBERED)
              && (inserted.mayCollide(changes.origin(), image)
                  || inserted.mayEvict(changes.origin(), image)));
    }

    private boolean moves(RowImage image) {
      return image.movable()
          && image.rowid().isPresent()
          && moving.getOrDefault(image.table(), Map.of()).containsKey(image.rowid().getAsLong());
    }

    private RowImage place(RowImage image) {
      followsEviction = false;
      RowImage there =
          follow(
              tx,
              rules,
              image,
              (table, key) -> newKey(table, key, Rule.REFERENCES_FOLLOW),
              (table, key) -> newKey(table, key, Rule.CHANGES_FOLLOW_THE_ROW));
      // The writer window has the earlier writes of that row under its old key.
      return followsEviction && there.edit().isPatch() ? there.unseeing() : there;
    }

    private OptionalLong newKey(String table, long key, Rule rule) {
      OptionalLong moved = moved(table, key, rule);
      if (moved.isPresent() || !rules.keep(Rule.CHANGES_FOLLOW_EVICTIONS)) {
        return moved;
      }
      OptionalLong evictedTo =
          tx.moveOf(RowMove.EVICTED, table, key).stream()
              .filter(move -> move.position() > changes.base() && move.file() != changes.origin())
              .mapToLong(RowMove::to)
              .findFirst();
      followsEviction |= evictedTo.isPresent();
      return evictedTo;
    }

    /**
     * The key of a row that its origin names by an old one: it moves now, or has moved since the
     * origin captured.
     */
    private OptionalLong moved(String table, long key, Rule rule) {
      OptionalLong now = lookUp(moving, table, key);
      return now.isPresent()
          ? now
          : tx.moveOf(changes.origin(), table, key).stream()
              .filter(move -> move.position() > changes.base() && rules.keep(rule))
              .mapToLong(RowMove::to)
              .findFirst();
    }
  }
}
