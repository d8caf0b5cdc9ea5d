package dev.marmot.node.simulation;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.marmot.node.simulation.Coverage.Event;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.random.RandomGenerator;

/** An application that writes its own file. Confined to the simulation's thread. */
final class Application {
  private final int node;
  private final MemoryDisk disk;
  private final World world;

  Application(int node, MemoryDisk disk, World world) {
    this.node = node;
    this.disk = disk;
    this.world = world;
  }

  /** One random transaction; returns whether it committed a change. */
  boolean transact(RandomGenerator random) {
    MemoryFile next = disk.current().copy();
    List<LocalWrite> writes = new ArrayList<>();

    for (int i = random.nextInt(8) == 0 ? 8 : 1 + random.nextInt(3); i > 0; i--) {
      int key = random.nextInt(OpaqueRows.KEYS);
      boolean delete = random.nextInt(5) == 0 && next.rows.containsKey(key);

      writes.add(write(next, key, delete));
    }
    commit(next, writes);
    return !writes.isEmpty();
  }

  /** One transaction that writes or deletes these keys. */
  @CanIgnoreReturnValue
  List<LocalWrite> transact(Collection<Integer> keys, boolean delete) {
    MemoryFile next = disk.current().copy();
    List<LocalWrite> writes = keys.stream().map(key -> write(next, key, delete)).toList();
    commit(next, writes);
    return writes;
  }

  private LocalWrite write(MemoryFile file, int key, boolean delete) {
    LocalWrite write = world.ledger().add(node, file.file, key, delete);
    Long replaced = delete ? file.rows.remove(key) : file.rows.put(key, write.token);
    if (replaced != null) {
      world.ledger().write(replaced).replacedBy.add(write);
    }
    if (delete) {
      file.deletes.put(key, write.token);
    }

    if (world.has(Sabotage.SEQ_REUSED) && file.pending().isEmpty()) {
      file.changeLog.clear();
      file.newestSeq = 0;
      file.settledSeq = 0;
    }
    file.logChange(key);
    write.seq = file.newestSeq;
    return write;
  }

  private void commit(MemoryFile next, List<LocalWrite> writes) {
    if (!writes.isEmpty()) {
      disk.commit(next, writes);
      world.coverage().count(Event.LOCAL_TRANSACTIONS);
      world.coverage().count(Event.LOCAL_WRITES, writes.size());
    }
  }
}
