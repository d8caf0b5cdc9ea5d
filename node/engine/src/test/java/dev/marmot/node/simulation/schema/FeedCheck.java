package dev.marmot.node.simulation.schema;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.replication.ChunkListener;
import dev.marmot.node.replication.apply.MirrorApplier;
import dev.marmot.node.replication.order.ChunkIndex;
import dev.marmot.proto.v1.FeedPiece;
import dev.marmot.sqlite.Migration;
import dev.marmot.sqlite.ProtocolRules;
import dev.marmot.sqlite.apply.ApplyTarget;
import dev.marmot.sqlite.apply.FeedStore;
import dev.marmot.sqlite.apply.PreparedMigration;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.apply.snapshot.StagedReplica;
import dev.marmot.sqlite.capture.patch.MergePolicy;
import dev.marmot.sqlite.file.bookkeeping.SchemaPace;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.ValueFiles;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import dev.marmot.sqlite.mirror.storage.Mirror;
import dev.marmot.sqlite.mirror.storage.MirrorReader;
import dev.marmot.sqlite.mirror.storage.Replay;
import dev.marmot.sqlite.schema.TablePatterns;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * What the feed makes of the order log of a schedule. A mirror ends with the rows of the nodes; one
 * that is killed again and again tells the same pieces; and these make the same rows of a snapshot.
 * Confined to the test's thread.
 */
final class FeedCheck {
  private static final StoreOptions OPTIONS =
      StoreOptions.defaults("mirror")
          .withSchema(new SchemaPace(Duration.ZERO, Duration.ofHours(1)));
  private final Path place;
  private final SharedLogs logs;

  FeedCheck(Path place, SharedLogs logs) {
    this.place = place;
    this.logs = logs;
  }

  void check(List<String> content, Random random) throws Exception {
    Path restored = firstSnapshot(random);
    Path calm = Files.copy(restored, place.resolve("calm.db"));
    List<FeedPiece> pieces = follow(calm, () -> false);
    assertThat(content(calm, random)).as("the mirror").isEqualTo(content);
    assertThat(
            follow(Files.copy(restored, place.resolve("killed.db")), () -> random.nextInt(4) == 0))
        .as("the feed of a mirror that is killed")
        .isEqualTo(pieces);
    try (Replay replay = new Replay(restored, TablePatterns.NONE)) {
      pieces.forEach(replay::apply);
    }
    assertThat(content(restored, random)).as("what is restored").isEqualTo(content);
  }

  /** Makes a mirror and a restored file of the whole log. */
  void copy(Path mirror, Path restored, Random random) throws SQLException {
    Path first = firstSnapshot(random);
    try {
      Files.copy(first, mirror);
      Files.copy(first, restored);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    try (Replay replay = new Replay(restored, TablePatterns.NONE)) {
      follow(mirror, () -> false).forEach(replay::apply);
    }
  }

  private Path firstSnapshot(Random random) throws SQLException {
    Path file = place.resolve("first.db");
    try (RandomApplication application =
        new RandomApplication(0, file, random, false, line -> {})) {
      application.create();
    }
    return snapshotOf(file);
  }

  /** The first snapshot of a file that Marmot has never opened. */
  static Path snapshotOf(Path file) {
    MergePolicy.MERGE.saveAsFirst(file);
    try (SqliteReplicaStore store = SqliteReplicaStore.open(file, OPTIONS);
        StagedReplica staged = store.stage()) {
      return ((SqliteSnapshot) staged.seal()).path();
    }
  }

  List<FeedPiece> follow(Path file, BooleanSupplier dies) {
    long begin = SqliteSnapshot.ofCopy(file).state().position();
    boolean done = false;
    while (!done) {
      done = live(file, dies);
    }
    List<FeedPiece> pieces = new ArrayList<>();
    try (MirrorReader reader = new MirrorReader(file, OPTIONS, begin)) {
      Stream.generate(reader::next).takeWhile(more -> !more.isEmpty()).forEach(pieces::addAll);
    }
    return pieces;
  }

  /** Whether it came to the end of the log. */
  private boolean live(Path file, BooleanSupplier dies) {
    ValueFiles values = ValueFiles.in(place.resolve("feed-values"));
    ValueFiles.confineTo(null);
    try (Mirror mirror = Mirror.open(file, OPTIONS.withValueFiles(values))) {
      mirror.feed(true);
      SharedLogs.Copy copy = logs.new Copy();
      ChunkIndex chunks = new ChunkIndex(mirror.replica()::state, ProtocolRules.ALL);
      chunks.keepValuesIn(values::add);
      copy.deliver(Integer.MAX_VALUE, new ChunkListener(chunks));
      MirrorApplier applier =
          new MirrorApplier(copy, chunks, new Mortal(mirror, dies), ProtocolRules.ALL);
      boolean more = true;
      while (more) {
        more = applier.step();
      }
      return true;
    } catch (CancellationException killed) {
      return false;
    }
  }

  /** It dies where that is worst: between a schema change and its rows. */
  private record Mortal(Mirror mirror, BooleanSupplier dies) implements FeedStore {
    @Override
    public ApplyTarget replica() {
      return mirror.replica();
    }

    @Override
    public PreparedMigration prepare(Migration migration, long millis) {
      return mirror.prepare(migration, millis);
    }

    @Override
    public void begin(long position, int origin, long millis) {
      if (dies.getAsBoolean()) {
        throw new CancellationException();
      }
      mirror.begin(position, origin, millis);
    }

    @Override
    public void end() {
      mirror.end();
    }
  }

  private static List<String> content(Path file, Random random) throws SQLException {
    try (RandomApplication reader = new RandomApplication(0, file, random, false, line -> {})) {
      return reader.content();
    }
  }
}
