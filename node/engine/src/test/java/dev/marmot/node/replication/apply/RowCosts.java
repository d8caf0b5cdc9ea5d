package dev.marmot.node.replication.apply;

import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.ReplicaState;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.WriterEntry;
import dev.marmot.sqlite.file.codec.ChangeSetCodec;
import dev.marmot.sqlite.file.codec.Slicer;
import dev.marmot.sqlite.mirror.WriterLog;
import dev.marmot.sqlite.schema.CanonicalKey;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Nanoseconds that a row takes in the steps without SQLite and Raft, by JMH: {@code scripts/measure
 * pure}.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@OperationsPerInvocation(RowCosts.ROWS)
@Warmup(iterations = 2, time = 1)
@Measurement(iterations = 5, time = 1)
@Fork(
    value = 1,
    jvmArgsAppend = {"-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"})
public class RowCosts {
  static final int ROWS = 1_000;
  private static final TableShape SHAPE =
      new TableShape("t", false, List.of("id"), List.of("n", "body"));

  private final List<RowImage> rows = LongStream.range(0, ROWS).mapToObj(RowCosts::row).toList();
  private final byte[] frame = ChangeSetCodec.encode(rows);
  private final WriterLog window =
      new WriterLog(
          ProtocolRules.ALL, (_, _, _) -> {}, new ReplicaState(0, -1, 1, 0, Map.of(), Map.of(), 0));
  private long position;

  private static long hash(long key) {
    return CanonicalKey.keyHash(1, CanonicalKey.ofRowid(key));
  }

  private static RowImage row(long key) {
    byte[] body = new byte[50];
    new Random(key).nextBytes(body);
    SqliteValue number = new SqliteValue.Int(key);
    return new RowImage(
        SHAPE,
        List.of(number),
        List.of(
            number,
            new SqliteValue.Text(HexFormat.of().formatHex(body).getBytes(StandardCharsets.UTF_8))),
        false,
        false,
        hash(key));
  }

  @Benchmark
  public long[] hashKeys() {
    position++;
    return LongStream.range(position * ROWS, (position + 1) * ROWS).map(RowCosts::hash).toArray();
  }

  @Benchmark
  public List<List<RowImage>> slice() {
    return Slicer.slice(rows);
  }

  @Benchmark
  public byte[] encode() {
    return ChangeSetCodec.encode(rows);
  }

  @Benchmark
  public List<RowImage> decode() {
    return ChangeSetCodec.decode(frame);
  }

  @Benchmark
  public long hashKeysAndRememberWriters() {
    long[] hashes = hashKeys();
    window.add(new WriterEntry(position, 0, 1, 1, hashes));
    window.trim(position++);
    window.committed();
    return window.start();
  }
}
