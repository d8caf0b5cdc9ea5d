package dev.marmot.directory;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.libc.CFunction;
import dev.marmot.raft.LogId;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteOrder;
import java.nio.LongBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The processes of a Python script in the resources, for one seed. */
final class BusyApplication implements AutoCloseable {
  private static final int SIGKILL = 9;
  private static final int SIGCONT = 18;
  private static final int SIGSTOP = 19;
  private static final int JOBS = 5;

  private final String name;
  private final long seed;
  private final Path progress;
  private final LongBuffer acknowledged;
  private final Process checker;
  private @Nullable Process writer;

  BusyApplication(String name, long seed, Path folder) throws IOException {
    this.name = name;
    this.seed = seed;
    this.progress = Files.write(folder.resolve("progress"), new byte[JOBS * Long.BYTES]);
    try (FileChannel file = FileChannel.open(progress)) {
      this.acknowledged =
          file.map(FileChannel.MapMode.READ_ONLY, 0, file.size())
              .order(ByteOrder.nativeOrder())
              .asLongBuffer();
    }
    this.checker = command("check").start();
  }

  private ProcessBuilder command(String verb) {
    String script =
        Path.of(URI.create(String.valueOf(getClass().getResource("/" + name)))).toString();
    return new ProcessBuilder(
            "setsid", "python3", script, verb, Long.toString(seed), progress.toString())
        .redirectError(ProcessBuilder.Redirect.INHERIT);
  }

  void start(Path root) throws IOException {
    writer = command("write").directory(root.toFile()).start();
    assertThat(writer.inputReader(StandardCharsets.UTF_8).readLine()).isEqualTo("started");
  }

  /** Gives the writer a command. */
  void tell(String command) throws IOException {
    Objects.requireNonNull(writer)
        .outputWriter(StandardCharsets.UTF_8)
        .append(command + "\n")
        .flush();
  }

  boolean isBusy() throws IOException {
    return Objects.requireNonNull(writer).isAlive()
        && !writer.inputReader(StandardCharsets.UTF_8).ready();
  }

  void awaitDone() throws IOException {
    assertThat(Objects.requireNonNull(writer).inputReader(StandardCharsets.UTF_8).readLine())
        .isEqualTo("done");
  }

  /** The step that each job has finished. */
  List<Long> acknowledged() {
    assertThat(Objects.requireNonNull(writer).isAlive())
        .as("no write of the application has failed")
        .isTrue();
    return IntStream.range(0, JOBS).mapToObj(acknowledged::get).toList();
  }

  /**
   * Fails unless a directory is in a state that a crash could leave, no earlier than these steps.
   */
  void check(Path root, List<Long> least) throws IOException {
    checker.outputWriter(StandardCharsets.UTF_8).append(root + "\n").flush();
    String answer = checker.inputReader(StandardCharsets.UTF_8).readLine();
    assertThat(answer).matches("[0-9 ]+");
    String[] steps = answer.split(" ", -1);
    for (int job = 0; job < Math.min(steps.length, least.size()); job++) {
      assertThat(Long.parseLong(steps[job]))
          .as("the step of job %d", job)
          .isGreaterThanOrEqualTo(least.get(job));
    }
  }

  Runnable pause() {
    signalUntil(SIGSTOP, "TDZX");
    return () -> signal(SIGCONT);
  }

  void kill() {
    signalUntil(SIGKILL, "ZX");
    writer = null;
  }

  private void signal(int number) {
    if (writer != null) {
      CFunction.KILL.call(-writer.pid(), number);
    }
  }

  private void signalUntil(int number, String states) {
    signal(SIGSTOP);
    List<ProcessHandle> all = Stream.ofNullable(writer).flatMap(Process::descendants).toList();
    signal(number);
    for (ProcessHandle process : all) {
      while (states.indexOf(state(process)) < 0) {
        LockSupport.parkNanos(100_000); // until it gets a processor
      }
    }
  }

  private static char state(ProcessHandle process) {
    try {
      String stat = Files.readString(Path.of("/proc/" + process.pid() + "/stat"));
      return stat.charAt(stat.lastIndexOf(')') + 2);
    } catch (IOException e) {
      return 'X'; // it has exited
    }
  }

  @Override
  public void close() {
    kill();
    checker.destroyForcibly();
  }

  /** Checks each cut until these steps are confirmed. Returns the number of cuts. */
  long confirm(
      TestCluster cluster, TestCluster.Node primary, TestCluster.Node standby, List<Long> steps)
      throws IOException {
    long cuts = 0;
    CompletableFuture<Long> confirmed = primary.replica().flush();
    for (int round = 0; !confirmed.isDone(); round++) {
      assertThat(round).as("rounds until a cut settles").isLessThan(5_000);
      long before = standby.view().state().getCuts();
      cluster.round();
      while (standby.view().position() < standby.copies.committed(LogId.ORDER)) {
        var unused = standby.replica().step();
      }
      assertThat(primary.view().warnings()).noneMatch(warning -> warning.contains("do not settle"));
      assertThat(standby.view().state().getCuts())
          .as("no cut goes unchecked")
          .isBetween(before, before + 1);
      if (standby.view().state().getCuts() > before || confirmed.isDone()) {
        check(standby.root, confirmed.isDone() ? steps : List.of());
        cuts += standby.view().state().getCuts() - before;
      }
    }
    assertThat(confirmed).isCompleted();
    return cuts;
  }
}
