package dev.marmot.node.replication;

import dev.marmot.node.replication.apply.Applier;
import dev.marmot.node.replication.apply.OwnWrites;
import dev.marmot.node.replication.apply.Rhythm;
import dev.marmot.proto.v1.Fence;
import dev.marmot.sqlite.OrderedSchema;
import dev.marmot.sqlite.Placed;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Paces the applier, and passes on what it has done. Confined to the applier thread; {@link
 * #progress} is thread-safe.
 */
final class ApplierEvents implements Applier.Observer {
  private static final Logger log = LoggerFactory.getLogger(Replication.class);

  private final Rhythm rhythm;
  private final Watchers watchers;
  private final Runnable decided;
  private final Supplier<OwnWrites> ownWrites;
  private final OverdueDeferral overdue = new OverdueDeferral(System::nanoTime);
  private volatile String progress = "";

  /**
   * @param decided tells that the node may stand at a later position
   */
  ApplierEvents(Rhythm rhythm, Watchers watchers, Runnable decided, Supplier<OwnWrites> ownWrites) {
    this.rhythm = rhythm;
    this.watchers = watchers;
    this.decided = decided;
    this.ownWrites = ownWrites;
  }

  @Override
  public boolean gathers() {
    decided.run(); // what came before it need not wait
    return rhythm.gather();
  }

  @Override
  public void writing() {
    rhythm.awaitPause();
    ownWrites.get().awaitTurn(rhythm::confirmPause);
  }

  @Override
  public BooleanSupplier patienceFor(long position) {
    return overdue.patienceFor(position);
  }

  @Override
  public boolean mayFollow(List<OrderedSchema> changes) {
    ownWrites.get().migrating();
    return !watchers.hold().stops(changes);
  }

  @Override
  public void applied(Placed placed) {
    watchers.timings().visible(placed.changes());
  }

  @Override
  public void appliedPart(Placed placed, int done, int parts) {
    applied(placed);
    progress =
        "applying a large transaction of node %d: part %d of %d; local writes wait"
            .formatted(placed.changes().origin(), done, parts);
  }

  @Override
  public void fired(Fence fence, long position) {
    log.atInfo().addKeyValue("fence", fence.getId()).addKeyValue("position", position).log("fence");
    watchers.fence().accept(fence, position);
  }

  void stepEnded() {
    progress = "";
  }

  /** How far the large transaction is that is being applied; empty if there is none. */
  String progress() {
    return progress;
  }
}
