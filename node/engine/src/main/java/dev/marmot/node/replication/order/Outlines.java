package dev.marmot.node.replication.order;

import dev.marmot.proto.v1.OrderLogEntry;
import dev.marmot.proto.v1.Record;
import dev.marmot.sqlite.ChangeSetId;
import dev.marmot.sqlite.RowImage;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The rows of this node's change sets in flight, without their values. Most come back through the
 * order log and change nothing here, so nobody has to read and decode them. Thread-safe.
 */
public final class Outlines {
  private final Map<ChangeSetId, Sent> sent = new ConcurrentHashMap<>();

  private record Sent(Record record, List<RowImage> rows) {}

  /**
   * A change set is in flight.
   *
   * @param rows in the order in which they are decoded
   */
  public void add(Record record, List<RowImage> rows) {
    sent.put(ChangeSetId.of(record.getId()), new Sent(record, rows));
  }

  /** It is decided, or its epoch has ended. */
  public void remove(ChangeSetId id) {
    sent.remove(id);
  }

  public boolean isEmpty() {
    return sent.isEmpty();
  }

  /** Whether an entry has nothing but such change sets. */
  public boolean hasAll(OrderLogEntry entry) {
    return entry.getItemsList().stream().allMatch(item -> of(item.getRecord()).isPresent());
  }

  /** Empty unless this very record is in flight: another life of the node may have its id. */
  public Optional<List<RowImage>> of(Record record) {
    return Optional.ofNullable(sent.get(ChangeSetId.of(record.getId())))
        .filter(known -> known.record().equals(record))
        .map(Sent::rows);
  }
}
