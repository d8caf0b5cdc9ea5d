package dev.marmot.node.witness;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.marmot.proto.v1.WitnessState;
import dev.marmot.raft.file.DurableFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Consumer;

/** What a witness keeps besides its identity and its raft logs. Thread-safe. */
public final class WitnessFile {
  private final Path file;
  private volatile WitnessState state;

  /** Reads it from a node's directory; a new directory has an empty one. */
  public WitnessFile(Path directory) throws IOException {
    this.file = directory.resolve("witness");
    try {
      this.state =
          Files.exists(file)
              ? WitnessState.parseFrom(Files.readAllBytes(file))
              : WitnessState.getDefaultInstance();
    } catch (InvalidProtocolBufferException e) {
      throw new IOException(
          "cannot read %s: it is damaged (%s); move the directory aside and start with --join and --replace"
              .formatted(file, e.getMessage()),
          e);
    }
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
