package dev.marmot.raft.ratis.disk;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import dev.marmot.proto.v1.RaftState;
import dev.marmot.raft.file.DurableFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;

/** What the raft logs of a directory have in common, on disk. Thread-safe. */
public final class StateFile {
  private final Path file;

  @GuardedBy("this")
  private RaftState state;

  private StateFile(Path file, RaftState state) {
    this.file = file;
    this.state = state;
  }

  /**
   * Reads the state of a directory, or writes the first one.
   *
   * @param first used when there is none
   */
  static StateFile open(Path directory, RaftState first) throws IOException {
    Path file = file(directory);
    Optional<RaftState> stored = read(file);
    if (stored.isEmpty()) {
      DurableFile.write(file, first.toByteArray());
    }
    return new StateFile(file, stored.orElse(first));
  }

  public static Path file(Path directory) {
    return directory.resolve("state");
  }

  public static Optional<RaftState> read(Path file) throws IOException {

    return DurableFile.read(file, RaftState.parser(), "restore it from a backup");
  }

  public synchronized RaftState state() {
    return state;
  }

  /** On disk when this returns. */
  public synchronized void change(Consumer<RaftState.Builder> change) throws IOException {
    RaftState.Builder builder = state.toBuilder();
    change.accept(builder);
    RaftState changed = builder.build();
    if (!changed.equals(state)) {
      DurableFile.write(file, changed.toByteArray());
      state = changed;
    }
  }
}
