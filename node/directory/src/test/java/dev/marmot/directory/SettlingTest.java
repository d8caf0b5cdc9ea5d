package dev.marmot.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Writes that fall into a cut, or raise no event. */
final class SettlingTest extends TwoNodes {
  @FunctionalInterface
  private interface Write {
    void run() throws IOException;
  }

  private static void run(Write write) {
    try {
      write.run();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void disturbEachRound() {
    cluster.onRead = () -> run(() -> write(one, "noise", Long.toString(cluster.chance.nextLong())));
    cluster.onRead.run();
  }

  /** Gives the standby one cut, with writes just before and just after its first pause. */
  private void cutWithAPause(Write before, Write after) throws IOException {
    disturbEachRound();
    cluster.pause =
        () -> {
          cluster.onRead = () -> {};
          cluster.pause = () -> () -> {};
          run(before);
          return () -> run(after);
        };
    long cuts = two.view().state().getCuts();
    cluster.until(() -> two.view().state().getCuts() > cuts);
    one.stop();
    cluster.logs.proposals.clear();
    cluster.failOverTo(two);
    assertThat(cluster.pauses).isPositive();
  }

  private static ByteBuffer map(Path path) throws IOException {
    try (FileChannel file =
        FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      return file.map(FileChannel.MapMode.READ_WRITE, 0, file.size());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @Tag("ci")
  void commitThatBecomesVisibleWithoutAnEvent_isInTheCutOnlyByItsRule(boolean rule)
      throws IOException {
    cluster.leftOut = rule ? Set.of() : Set.of(DirectoryRule.REREAD_PENDING_COMMITS);
    try (SqlProcess sqlite = new SqlProcess(folder)) {
      sqlite.run(one.root.resolve("app.db"), "PRAGMA journal_mode=WAL", "CREATE TABLE orders(id)");
      Path queued = write(one, "queued", "an order");
      cluster.startWith(one);
      cluster.settle(one);
      ByteBuffer index = map(one.root.resolve("app.db-shm"));
      byte[] before = new byte[96];
      byte[] after = new byte[96];
      index.get(0, before);
      sqlite.run(one.root.resolve("app.db"), "INSERT INTO orders VALUES(1)");
      index.get(0, after).put(0, before); // as while the writer syncs its frames

      cutWithAPause(
          () -> {
            index.put(0, after);
            Files.delete(queued);
          },
          () -> {});

      assertThat(two.root.resolve("queued")).doesNotExist();
      assertThat(sqlite.run(two.root.resolve("app.db"), "SELECT count(*) FROM orders"))
          .isEqualTo(rule ? "1" : "0");
    }
  }

  @Test
  void largeFileThatGrowsAndChangesInPlace_isOfOneMoment() throws IOException {
    write(one, "large", "x".repeat(5 << 20));
    cluster.startWith(one);
    cluster.settle(one);
    cutWithAPause(
        () ->
            shell(
                one.root, "echo end >>large; echo inside | dd of=large bs=1M seek=2 conv=notrunc"),
        () -> {});
    assertThat(Files.mismatch(one.root.resolve("large"), two.root.resolve("large"))).isEqualTo(-1);
  }

  @Test
  void largeFileThatOnlyGrows_endsWhereItDidInThePause() throws IOException {
    write(one, "large", "x".repeat(5 << 20));
    cluster.startWith(one);
    cluster.settle(one);
    cutWithAPause(
        () -> shell(one.root, "echo before >>large"), () -> shell(one.root, "echo after >>large"));
    assertThat(shell(two.root, "tr -d x <large")).isEqualTo("before");
    assertThat(cluster.pauses).isOne();
  }

  @Test
  void writerThatCannotBePaused_isNamedAndResponsesGoOn() throws IOException {
    cluster.startWith(one);
    disturbEachRound();
    write(one, "a", "acknowledged");
    cluster.settle(one);
    assertThat(two.root.resolve("a")).hasContent("acknowledged");
    assertThat(warnings(one)).singleElement().asString().contains("cuts do not settle", "noise");
    cluster.onRead = () -> {};
    cluster.pass(60_000);
    assertThat(warnings(one)).isEmpty();
  }

  @Test
  void failureDuringAPause_resumesTheApplication() throws IOException {
    cluster.startWith(one);
    AtomicBoolean resumed = new AtomicBoolean();
    assertThatThrownBy(
            () ->
                cutWithAPause(
                    () -> shell(one.root, "truncate -s 1001G huge"), () -> resumed.set(true)))
        .hasMessageContaining("exceeds the limit");
    assertThat(resumed).isTrue();
  }

  @Test
  @Tag("ci")
  void writesThroughMmap_areConfirmedWhileMappedAndAfterwards() throws IOException {
    ByteBuffer kept = map(write(one, "kept", "0"));
    write(one, "brief", "0");
    cluster.mapped = Set.of("kept");
    cluster.startWith(one);
    for (char digit = '1'; digit <= '2'; digit++) {
      kept.put(0, (byte) digit);
      shell(
          one.root,
          "python3 -c 'import mmap, os; mmap.mmap(os.open(\"brief\", os.O_RDWR), 0)[0] += 1'");
      cluster.settle(one);
      assertThat(shell(two.root, "cat kept brief")).isEqualTo("" + digit + digit);
    }
  }

  @Test
  void writeThroughAHardLink_changesAllNames() throws IOException {
    shell(one.root, "echo old >a; mkdir d; ln a d/b");
    cluster.startWith(one);
    write(one, "a", "newer");
    cluster.settle(one);
    assertThat(two.root.resolve("d/b")).hasContent("newer");
  }

  @Test
  void writeWithoutAnEvent_isFoundUnderConstantRequests() throws IOException {
    Path outside = Files.createLink(folder.resolve("outside"), write(one, "a", "old"));
    cluster.startWith(one);
    Files.writeString(outside, "new");
    cluster.pass(60_000);
    for (int i = 0; i < 10; i++) {
      var unused = one.replica().flush();
      cluster.round();
    }
    assertThat(two.root.resolve("a")).hasContent("new");
  }
}
