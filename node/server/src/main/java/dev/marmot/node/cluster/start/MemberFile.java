package dev.marmot.node.cluster.start;

import dev.marmot.proto.v1.WitnessState;
import dev.marmot.raft.file.DurableFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Consumer;

/**
 * What a member that marks no SQLite file keeps besides its identity and its Raft logs.
 * Thread-safe.
 */
public final class MemberFile {
  private final Path file;
  private volatile WitnessState state;

  /** Reads it; a missing file is empty. */
  public MemberFile(Path file) throws IOException {
    this.file = file;
    this.state =
        DurableFile.read(
                file,
                WitnessState.parser(),
                "move the directory aside and start with --join and --replace")
            .orElse(WitnessState.getDefaultInstance());
  }

  public WitnessState state() {
    return state;
  }

  /** On disk when this returns. */
  public synchronized void change(Consumer<WitnessState.Builder> change) throws IOException {
    WitnessState.Builder builder = state.toBuilder();
    change.accept(builder);
    WitnessState changed = builder.build();
    if (!changed.equals(state)) {
      DurableFile.write(file, changed.toByteArray());
      state = changed;
    }
  }
}
