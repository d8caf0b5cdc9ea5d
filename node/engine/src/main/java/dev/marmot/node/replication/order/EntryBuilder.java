package dev.marmot.node.replication.order;

import com.google.protobuf.ByteString;
import dev.marmot.proto.v1.NewTerm;
import dev.marmot.proto.v1.OrderItem;
import dev.marmot.proto.v1.OrderLogEntry;
import dev.marmot.proto.v1.Record;
import dev.marmot.sqlite.WriterTerm;
import java.util.List;

/** Builds entries of the order log. */
public final class EntryBuilder {
  /** Most records in one entry. */
  private static final int MOST_ITEMS = 64;

  /** An entry is applied whole, while applications wait: only small change sets share one. */
  private static final int MOST_ROWS = 250;

  /** Their images, too, are whole in memory where the entry is applied. */
  private static final long MOST_RAW_BYTES = 4 << 20;

  /** With the largest record behind them, so many fit an entry of the log. */
  private static final int MOST_BYTES = 96 << 10;

  private EntryBuilder() {}

  public static ByteString order(List<OrderItem> items) {
    return OrderLogEntry.newBuilder()
        .setFormat(EntryParser.NEWEST)
        .addAllItems(items)
        .build()
        .toByteString();
  }

  /** The entry that begins the term after this one. */
  public static ByteString term(WriterTerm before, int primary, boolean standbyWrites) {
    NewTerm.Builder next =
        NewTerm.newBuilder()
            .setNumber(before.number() + 1)
            .setPrimary(primary)
            .setStandbyWrites(standbyWrites);
    return order(List.of(OrderItem.newBuilder().setTerm(next).build()));
  }

  /** Whether one more record fits, which would bring the entry to this many rows and bytes. */
  public static boolean fits(List<OrderItem> items, int rows, long rawBytes) {
    return items.size() < MOST_ITEMS
        && rows <= MOST_ROWS
        && rawBytes <= MOST_RAW_BYTES
        && items.stream().mapToInt(OrderItem::getSerializedSize).sum() < MOST_BYTES;
  }

  /** Whether no other transaction may share its entry: it has a fence, schema or checksum. */
  public static boolean standsAlone(Record record) {
    return record.hasFence()
        || record.getSchemaCount() > 0
        || record.getSchemaChunks() > 0
        || record.getChecksumsCount() > 0;
  }

  /** Whether an entry holds the parts of a large transaction, and nothing else. */
  public static boolean hasParts(OrderLogEntry entry) {
    return entry.getItemsCount() > 0
        && entry.getItems(0).getRecord().getJoined()
        && entry.getItemsList().stream()
            .allMatch(item -> item.hasRecord() && !item.getRecord().hasFence());
  }
}
