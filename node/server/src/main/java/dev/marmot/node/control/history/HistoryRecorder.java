package dev.marmot.node.control.history;

import dev.marmot.node.replication.Timings;
import dev.marmot.proto.v1.HistoryReply;
import dev.marmot.proto.v1.HistoryRequest;
import dev.marmot.proto.v1.MemberStatus;
import dev.marmot.raft.JobThread;
import dev.marmot.raft.NodeId;
import dev.marmot.sqlite.ChangeSet;
import dev.marmot.sqlite.file.ddl.SchemaChange.Step;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Supplier;

/** Samples the members and counts rows by table. Thread-safe. */
public final class HistoryRecorder implements AutoCloseable {
  private static final Duration EVERY = Duration.ofSeconds(5);

  private final MemberSamples samples = new MemberSamples();
  private final TableCounts tables;
  private final ScheduledExecutorService thread;

  public HistoryRecorder(NodeId self) {
    this.tables = new TableCounts(self.value(), System.nanoTime());
    this.thread = JobThread.open(self + "-history");
  }

  /** Returns timings that count each change set and pass everything on. */
  public Timings counting(Timings next) {
    return new Timings() {
      @Override
      public void took(Step step, long nanos) {
        next.took(step, nanos);
      }

      @Override
      public void captured(int rows) {
        next.captured(rows);
      }

      @Override
      public void visible(ChangeSet changes) {
        tables.count(changes.origin(), changes.rows());
        next.visible(changes);
      }
    };
  }

  /** Starts sampling. */
  public void start(Supplier<List<MemberStatus>> members) {
    JobThread.repeat(
        thread,
        "recording the history",
        EVERY,
        EVERY,
        () -> {
          tables.advance(System.nanoTime());
          samples.add(System.nanoTime(), members.get());
        });
  }

  /** Answers the call of the control API. */
  public HistoryReply history(HistoryRequest request) {
    return samples
        .reply(System.nanoTime(), System.currentTimeMillis())
        .addAllTables(tables.rates())
        .build();
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
