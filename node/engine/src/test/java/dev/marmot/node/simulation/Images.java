package dev.marmot.node.simulation;

import dev.marmot.node.replication.order.EpochHistory;
import dev.marmot.raft.Floor;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/** Images of a server from before its newest starts. Confined to the simulation's thread. */
final class Images {
  private static final int MOST = 3;

  private final Deque<Image> images = new ArrayDeque<>();

  /**
   * One of them. Immutable.
   *
   * @param start number of the last start then
   * @param floors where the copy of each log began
   */
  record Image(
      MemoryFile file, EpochHistory epochs, long start, List<Floor> floors, List<RaftDisk> logs) {}

  /** The node starts. */
  void take(Image image) {
    if (images.size() == MOST) {
      images.removeFirst();
    }
    images.addLast(image);
  }

  /** Any of them. */
  Image pick(RandomGenerator random) {
    return List.copyOf(images).get(random.nextInt(images.size()));
  }

  /** Any with a raft directory; an empty one makes a first start, which has checks of its own. */
  Optional<Image> pickWithLogs(RandomGenerator random) {
    List<Image> some = images.stream().filter(image -> image.start() > 0).toList();
    return some.isEmpty() ? Optional.empty() : Optional.of(some.get(random.nextInt(some.size())));
  }

  void clear() {
    images.clear();
  }
}
