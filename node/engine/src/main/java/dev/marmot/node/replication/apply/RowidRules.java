package dev.marmot.node.replication.apply;

import dev.marmot.node.replication.order.ChangeSet;
import dev.marmot.node.replication.order.ProtocolRules;
import dev.marmot.node.replication.order.ProtocolRules.Rule;
import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.KeyReference;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowMove;
import dev.marmot.sqlite.SqliteValue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * Where the rows of an accepted change set belong (docs/internals/protocol.md#rows-that-move). Two
 * nodes for which SQLite chooses a key give the same one to two rows. Both stay: the one that is
 * ordered later gets another key, on every node, and what its origin writes under the old one, or
 * about it, until it knows that goes there, too. A function of what is ordered. Confined to the
 * applier thread.
 */
public final class RowidRules {
  /** No node has this id: its move is the newest of a table. */
  private static final int NOBODY = 0;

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

  /**
   * A change set whose rows are where they belong. Immutable.
   *
   * @param moved the rows that it moves: none in nearly all change sets. One of its origin's own
   *     that has any changes that file, too
   */
  public record Placed(ChangeSet changes, List<Moved> moved) {
    public Placed {
      moved = List.copyOf(moved);
    }
  }

  /** A row as its origin inserted it, and where it belongs. Immutable. */
  public record Moved(RowImage from, RowImage to) {}

  /** Finds it out; writes nothing. */
  public Placed place(ChangeSet changes) {
    Places places = new Places(changes);
    changes.rows().forEach(places::move);
    if (places.moving.isEmpty() && !tx.remembersMoves(changes.origin())) {
      return new Placed(changes, List.of());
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
    return new Placed(changes.with(rows), moved);
  }

  /** What is remembered of the keys that were given: the next row of the table gets another. */
  static RowMove newest(RowMove move) {
    return new RowMove(NOBODY, 0, move.table(), 0, move.to(), move.position());
  }

  /** Where the rows are that one change set names. */
  private final class Places {
    private final ChangeSet changes;

    /** New keys of the rows that this change set moves, by table and old key. */
    private final Map<String, Map<Long, Long>> moving =
        new TreeMap<>(String.CASE_INSENSITIVE_ORDER);

    private final Map<String, Long> last = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);

    private Places(ChangeSet changes) {
      this.changes = changes;
    }

    /** Gives a row that was inserted another key, if somebody else has written under its own. */
    private void move(RowImage image) {
      OptionalLong key = image.movable() ? image.rowid() : OptionalLong.empty();
      if (key.isEmpty()
          || newKey(image.table(), key.getAsLong(), Rule.CHANGES_FOLLOW_THE_ROW).isPresent()
          || !window.isUnseen(changes, image, rules)
          || staysBeyondWindow(image)
          || !rules.keep(Rule.INSERTED_ROWS_MOVE)) {
        return;
      }
      String table = image.table();
      long next = FreeKeys.next(last(table), key.getAsLong());
      last.put(table, next);
      moving.computeIfAbsent(table, unused -> new HashMap<>()).put(key.getAsLong(), next);
    }

    private boolean staysBeyondWindow(RowImage image) {
      return image.ownership() != RowImage.KeyOwnership.NONE
          && rules.keep(Rule.FORGOTTEN_ROWS_STAY)
          && window.forgotten(changes, image).isPresent()
          && !(rules.keep(Rule.INSERTS_ARE_REMEMBERED)
              && inserted.mayCollide(changes.origin(), image));
    }

    private OptionalLong last(String table) {
      Long here = last.get(table);
      return here != null
          ? OptionalLong.of(here)
          : tx.moveOf(NOBODY, table, 0).stream().mapToLong(RowMove::to).findFirst();
    }

    private boolean moves(RowImage image) {
      return image.movable()
          && image.rowid().isPresent()
          && moving.getOrDefault(image.table(), Map.of()).containsKey(image.rowid().getAsLong());
    }

    private RowImage place(RowImage image) {
      List<KeyReference> references =
          rules.keep(Rule.REFERENCES_FOLLOW) ? tx.references(image) : List.of();
      RowImage there =
          references.isEmpty()
              ? image
              : image.converted(
                  values -> KeyReference.follow(values, references, this::referenced));
      List<SqliteValue> followed =
          rules.keep(Rule.KEYS_FOLLOW)
              ? KeyReference.followInKey(image.key(), references, this::referenced)
              : image.key();
      if (!followed.equals(image.key())) {
        return tx.under(there, followed);
      }
      OptionalLong key =
          image.rowid().isPresent()
              ? newKey(image.table(), image.rowid().getAsLong(), Rule.CHANGES_FOLLOW_THE_ROW)
              : OptionalLong.empty();
      return key.isPresent() ? tx.under(there, key.getAsLong()) : there;
    }

    private OptionalLong referenced(String table, long key) {
      return newKey(table, key, Rule.REFERENCES_FOLLOW);
    }

    /**
     * The key of a row that its origin names by an old one: it moves now, or has moved since the
     * origin captured.
     */
    private OptionalLong newKey(String table, long key, Rule rule) {
      Long now = moving.getOrDefault(table, Map.of()).get(key);
      return now != null
          ? OptionalLong.of(now)
          : tx.moveOf(changes.origin(), table, key).stream()
              .filter(move -> move.position() > changes.base() && rules.keep(rule))
              .mapToLong(RowMove::to)
              .findFirst();
    }
  }
}
