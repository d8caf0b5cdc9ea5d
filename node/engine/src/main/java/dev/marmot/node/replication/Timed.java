package dev.marmot.node.replication;

import com.google.protobuf.ByteString;
import dev.marmot.node.replication.Timings.Step;
import dev.marmot.raft.LogId;
import dev.marmot.raft.LogPosition;
import dev.marmot.raft.OrderedLogs;
import dev.marmot.sqlite.CaptureLimits;
import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.ChangeSource;
import dev.marmot.sqlite.ReplicaState;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/** What the origin works with, and how long it takes. */
final class Timed {
  private Timed() {}

  static OrderedLogs logs(OrderedLogs logs, Timings timings) {
    return new ForwardingLogs(logs) {
      @Override
      public CompletionStage<LogPosition> propose(LogId log, ByteString entry) {
        long begin = System.nanoTime();
        return super.propose(log, entry)
            .whenComplete(
                (position, failure) -> {
                  if (failure == null) {
                    timings.took(
                        log.isOrderLog() ? Step.ORDER : Step.SHARD, System.nanoTime() - begin);
                  }
                });
      }
    };
  }

  static ChangeSource source(ChangeSource source, Timings timings) {
    return new ChangeSource() {
      @Override
      public ReplicaState state() {
        return source.state();
      }

      @Override
      public void captureSchemaChange() {
        source.captureSchemaChange();
      }

      @Override
      public void beginSending() {
        source.beginSending();
      }

      @Override
      public void sendKeyStateIf(BooleanSupplier alone) {
        source.sendKeyStateIf(alone);
      }

      @Override
      public long newestSeq() {
        return source.newestSeq();
      }

      @Override
      public Optional<CapturedChanges> capture(long afterSeq, CaptureLimits limits) {
        long begin = System.nanoTime();
        Optional<CapturedChanges> captured = source.capture(afterSeq, limits);
        if (captured.isPresent()) {
          timings.took(Step.CAPTURE, System.nanoTime() - begin);
          timings.captured(captured.get().rows().size());
        }
        return captured;
      }

      @Override
      public void sync() {
        long begin = System.nanoTime();
        source.sync();
        timings.took(Step.SYNC, System.nanoTime() - begin);
      }
    };
  }
}
