package dev.marmot.node.simulation;

import com.google.protobuf.ByteString;
import dev.marmot.node.replication.order.EntryBuilder;
import dev.marmot.node.replication.retention.Removal;
import dev.marmot.node.simulation.Coverage.Event;
import dev.marmot.proto.v1.ChangeSetRef;
import dev.marmot.proto.v1.Epoch;
import dev.marmot.proto.v1.OrderItem;
import dev.marmot.proto.v1.OrderLogEntry;
import dev.marmot.proto.v1.Record;
import dev.marmot.raft.LogId;
import dev.marmot.sqlite.EpochNumber;
import dev.marmot.sqlite.ReplicaState;
import java.util.List;
import java.util.SplittableRandom;

/**
 * What happens to the logs from outside the protocol: entries that are none, records of somebody
 * who is no member, copies that are opened again. Stateless.
 */
final class Strays {
  private static final int NOBODY = 99;

  private Strays() {}

  static void step(World world, SplittableRandom random) {
    int log = random.nextInt(world.logs().logs());
    switch (random.nextInt(8)) {
      case 0 -> append(world, log, garbage(random));
      case 1 -> append(world, LogId.ORDER.number(), recordOfNobody(ByteString.EMPTY));
      case 2 -> {
        SimulatedNode node = world.nodes().get(random.nextInt(world.nodes().size()));
        if (node.isUp() && world.logs().shards() > 1) {
          node.life().logs().use(1 + random.nextInt(world.logs().shards()));
          world.coverage().count(Event.OTHER_SHARDS);
        }
      }
      default -> {
        SimulatedNode node = world.nodes().get(random.nextInt(world.nodes().size()));
        if (node.isUp()) {
          node.life().logs().reopen(log, 1 + random.nextInt(20));
          world.coverage().count(Event.REOPENED_COPIES);
        }
      }
    }
  }

  /** Whoever holds all chunks of a change set may propose its record, too. */
  static void recordByOther(World world, SplittableRandom random) {
    world
        .records()
        .complete(random)
        .ifPresent(
            record -> {
              world.coverage().count(Event.RECORDS_BY_OTHERS);
              world.network().proposeFromOutside(0, KnownRecords.entry(record));
            });
  }

  /** Somebody takes an origin for dead, and ends its epoch. */
  static void suspect(World world, int origin) {
    long epoch = world.reference().minEpoch(origin);
    if (epoch != ReplicaState.REMOVED) {
      world.coverage().count(Event.SUSPICIONS);
      Epoch ending =
          Epoch.newBuilder().setOrigin(origin).setEpoch(EpochNumber.ending(epoch)).build();
      OrderItem item = OrderItem.newBuilder().setEpoch(ending).build();
      world.network().proposeFromOutside(0, EntryBuilder.order(List.of(item)));
    }
  }

  /** Somebody ends an origin for ever. */
  static void remove(World world, int origin) {
    if (world.reference().minEpoch(origin) != ReplicaState.REMOVED) {
      world.coverage().count(Event.REMOVALS);
      world.network().proposeFromOutside(0, Removal.entry(origin));
    }
  }

  static void append(World world, int log, ByteString bytes) {
    world
        .logs()
        .log(log)
        .leader()
        .ifPresent(
            leader -> {
              leader.append(bytes);
              world.coverage().count(Event.STRAY_ENTRIES);
            });
  }

  /** Bytes that do not parse, or that parse as an entry of no format. */
  static ByteString garbage(SplittableRandom random) {
    return random.nextBoolean()
        ? ByteString.copyFrom(new byte[] {(byte) 0xff, (byte) 0xff, 0x07})
        : ByteString.EMPTY;
  }

  static ByteString recordOfNobody(ByteString rows) {
    ChangeSetRef id = ChangeSetRef.newBuilder().setOrigin(NOBODY).setEpoch(1).setNumber(1).build();
    return OrderLogEntry.newBuilder()
        .setFormat(1)
        .addItems(
            OrderItem.newBuilder().setRecord(Record.newBuilder().setId(id).setInlineRows(rows)))
        .build()
        .toByteString();
  }
}
