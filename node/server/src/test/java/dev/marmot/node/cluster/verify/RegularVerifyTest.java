package dev.marmot.node.cluster.verify;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.marmot.node.cluster.verify.VerifyReadings.Latest;
import dev.marmot.proto.v1.DifferingTable;
import dev.marmot.proto.v1.VerifyReply;
import dev.marmot.proto.v1.VerifyReport;
import dev.marmot.proto.v1.VerifyRequest;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class RegularVerifyTest {
  private static final VerifyReply DIFFERENT =
      VerifyReply.newBuilder()
          .setReport(
              VerifyReport.newBuilder()
                  .addDifferences(
                      DifferingTable.newBuilder()
                          .setTable("notes")
                          .addDiffering(2)
                          .addMajority(1)
                          .addMajority(3)))
          .build();

  private final AtomicInteger compared = new AtomicInteger();
  private final AtomicBoolean leads = new AtomicBoolean();
  private volatile Latest latest = new Latest(0, System.nanoTime());
  private volatile VerifyReply reply = DIFFERENT;

  private CompletionStage<VerifyReply> compare(VerifyRequest request) {
    compared.incrementAndGet();
    latest = new Latest(1, System.nanoTime());
    return CompletableFuture.completedFuture(reply);
  }

  private RegularVerify regular(Duration every) {
    RegularVerify regular = new RegularVerify(1, every, leads::get, () -> latest, this::compare);
    regular.start();
    return regular;
  }

  @Test
  void theLeader_comparesWhenNobodyDid_andTellsUntilSomebodyKnowsBetter() {
    try (RegularVerify regular = regular(Duration.ofMillis(100))) {
      await()
          .atMost(Duration.ofMinutes(1))
          .pollDelay(Duration.ofMillis(300))
          .until(() -> compared.get() == 0);
      leads.set(true);
      await().atMost(Duration.ofMinutes(1)).until(() -> !regular.warnings().isEmpty());
      assertThat(regular.warnings())
          .singleElement()
          .asString()
          .startsWith("table notes has other rows on node 2 than on node 1, 3 (compared at ");
      reply = VerifyReply.getDefaultInstance();
      await().atMost(Duration.ofMinutes(1)).until(() -> regular.warnings().isEmpty());
      reply = DIFFERENT;
      await().atMost(Duration.ofMinutes(1)).until(() -> !regular.warnings().isEmpty());
      leads.set(false);
      latest = new Latest(3, System.nanoTime());
      assertThat(regular.warnings()).isEmpty();
    }
  }

  @Test
  void zero_isNever() {
    leads.set(true);
    latest = new Latest(0, System.nanoTime() - Duration.ofDays(2).toNanos());
    try (RegularVerify regular = regular(Duration.ZERO)) {
      await()
          .atMost(Duration.ofMinutes(1))
          .pollDelay(Duration.ofMillis(200))
          .until(() -> compared.get() == 0);
      assertThat(regular.warnings()).isEmpty();
    }
  }
}
