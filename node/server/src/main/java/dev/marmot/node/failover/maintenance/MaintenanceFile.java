package dev.marmot.node.failover.maintenance;

import dev.marmot.node.control.ControlException;
import dev.marmot.node.control.ControlException.Kind;
import dev.marmot.proto.v1.MaintenanceState;
import dev.marmot.proto.v1.RestoreState;
import dev.marmot.raft.PeerHandler;
import dev.marmot.raft.PeerMethod;
import dev.marmot.raft.file.DurableFile;
import dev.marmot.sqlite.FileFaults;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Map;
import java.util.function.BinaryOperator;

/** A member's copy of the maintenance state. Copies merge in any order. Thread-safe. */
public final class MaintenanceFile {
  static final PeerMethod<MaintenanceState, MaintenanceState> EXCHANGE =
      new PeerMethod<>("maintenance", MaintenanceState.parser(), MaintenanceState.parser());
  private static final BinaryOperator<RestoreState> NEWER =
      BinaryOperator.maxBy(
          Comparator.comparingLong(RestoreState::getVersion)
              .thenComparingLong(RestoreState::getId));

  private final Path file;
  private volatile MaintenanceState state;

  /** Reads it from a node's directory. */
  public MaintenanceFile(Path directory) throws IOException {
    this.file = directory.resolve("maintenance");
    this.state =
        DurableFile.read(file, MaintenanceState.parser(), "copy that file from another member")
            .orElse(MaintenanceState.getDefaultInstance());
  }

  public Map<String, PeerHandler> handlers() {
    return Map.ofEntries(EXCHANGE.atOnce(this::merge));
  }

  MaintenanceState state() {
    return state;
  }

  /** Returns the result, once that is on disk. */
  synchronized MaintenanceState merge(MaintenanceState other) {
    MaintenanceState.Builder both =
        state.toBuilder().setStops(Math.max(state.getStops(), other.getStops()));
    if (other.hasRestore()) {
      both.setRestore(NEWER.apply(state.getRestore(), other.getRestore()));
    }
    MaintenanceState merged = both.build();
    if (!merged.equals(state)) {
      try {
        DurableFile.write(file, merged.toByteArray());
      } catch (IOException e) {
        throw new ControlException(
            Kind.FAILED, "cannot write %s: %s".formatted(file, FileFaults.advice(e)), e);
      }
      state = merged;
    }
    return merged;
  }
}
