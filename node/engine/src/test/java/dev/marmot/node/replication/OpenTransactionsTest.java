package dev.marmot.node.replication;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.marmot.sqlite.WriteYieldedException;
import dev.marmot.sqlite.apply.ApplyTransaction;
import dev.marmot.sqlite.file.bookkeeping.StoreOptions;
import dev.marmot.sqlite.file.db.ApplicationTransactions;
import dev.marmot.sqlite.file.keys.KeyOwner;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Marmot's own writes while the application has read in a transaction, and writes later. */
@EnabledOnOs(OS.LINUX)
@Timeout(50) // less than Marmot waits for a reader
@Tag("ci")
final class OpenTransactionsTest {
  private static final String[] SCHEMA = {
    "CREATE TABLE t(id INTEGER PRIMARY KEY AUTOINCREMENT, n)", "INSERT INTO t VALUES(1, 0)"
  };
  private static final String READ = "BEGIN; SELECT n FROM t WHERE id=0";
  private static final String WRITE = "UPDATE t SET n=n+1; COMMIT";

  @TempDir private Path directory;
  private Side side;
  private Process shell;
  private BufferedReader output;

  @BeforeEach
  void open() throws Exception {
    StoreOptions options = StoreOptions.defaults("n1").withKeysOf(new KeyOwner(1, Set.of(1, 2, 3)));
    side = Side.open(directory, 1, options, SCHEMA);
    shell =
        new ProcessBuilder("sqlite3", "-batch", directory.resolve("n1.db").toString())
            .redirectErrorStream(true)
            .start();
    output = shell.inputReader(UTF_8);
    inShell(".timeout 5000\n");
  }

  @AfterEach
  void close() throws Exception {
    shell.destroy();
    side.close();
  }

  /** Runs statements in another process; they must print nothing, and so no error. */
  private void inShell(String sql) throws IOException {
    shell.getOutputStream().write((sql + ";\nSELECT 'done';\n").getBytes(UTF_8));
    shell.getOutputStream().flush();
    assertThat(output.readLine()).isEqualTo("done");
  }

  private static void await(BooleanSupplier condition) {
    while (!condition.getAsBoolean()) {
      assertThat(Thread.currentThread().isInterrupted()).as("timed out").isFalse();
      LockSupport.parkNanos(10_000_000);
    }
  }

  private void settleSchema() {
    await(side.store.schema()::settled);
  }

  @Test
  void schemaChange_isCapturedAfterTheTransaction() throws Exception {
    inShell("CREATE TABLE u(a); " + READ);
    assertThat(side.store.schema().settled()).isFalse();
    inShell(WRITE);
    settleSchema();
    assertThat(side.store.schema().pending()).hasSize(1);
  }

  @Test
  void ownSchemaChange_isAppliedAfterTheTransaction_andTheWaitIsReported() throws Exception {
    inShell("CREATE TABLE u(a)");
    settleSchema();
    side.store.reserveKeys(() -> {});
    inShell(READ);

    side.start();
    await(() -> !side.store.warnings().isEmpty() || side.store.schema().made() == 1);
    assertThat(side.store.warnings()).singleElement().asString().contains("[" + shell.pid() + "]");
    inShell(WRITE);
    await(() -> side.store.schema().made() == 1);
  }

  @Test
  void ownRows_areSettledAfterTheTransaction_butRowsOfOthersDoNotWait() throws Exception {
    try (ForeignNode other = ForeignNode.open(directory, SCHEMA)) {

      side.start();
      await(() -> side.store.state().minEpoch().containsKey(1));
      inShell("UPDATE t SET n=1; " + READ);
      long own = side.replicator.flush().toCompletableFuture().join();
      Thread.sleep(2_200); // own rows are settled within two seconds of the last commit
      inShell(WRITE);
      await(() -> side.store.state().position() > own);

      var rows = other.rows("INSERT INTO t VALUES(9,9)");
      inShell(READ);
      other.send(side.logs, rows);
      await(() -> side.store.state().lastOf(2).maxSeq() > 0);
    }
  }

  @Test
  void transactionThatBeginsJustBeforeTheCommit_rollsMarmotBack() throws Exception {
    side.store.outlook().awaitTurn(false, () -> false);
    try (ApplyTransaction transaction = side.store.begin()) {
      transaction.position(1, 1);
      inShell(READ);
      assertThatThrownBy(transaction::commit).isInstanceOf(WriteYieldedException.class);
    }
    inShell(WRITE);
  }

  @Test
  void movedCounter_isCorrectedAfterTheTransaction() throws Exception {
    side.store.begin().close(); // reads the schema, as each start does
    inShell("UPDATE sqlite_sequence SET seq=4000; " + READ);
    boolean[] due = {false};
    side.store.reserveKeys(() -> due[0] = true);
    assertThat(due[0]).isTrue();
    assertThat(side.query("SELECT seq FROM sqlite_sequence WHERE name='t'")).isEqualTo("4000");

    inShell(WRITE);
    side.store.reserveKeys(() -> {});
    assertThat(side.query("SELECT seq FROM sqlite_sequence WHERE name='t'")).isEqualTo("9000");
  }

  @Test
  void readersOfMarmot_areNotWaitedFor() throws Exception {
    try (var reading = side.store.openRead()) {
      assertThat(reading.state()).isEqualTo(side.store.state());
      side.run("CREATE TABLE u(a)");
      assertThat(side.store.schema().settled()).isTrue();
    }
  }

  @Test
  void applicationInThisProcess_isWaitedFor() throws SQLException {
    Path file = directory.resolve("n1.db");
    ApplicationTransactions.embedded(file, true);
    try {
      assertThat(side.store.outlook().applicationReads()).as("Marmot's read snapshot").isFalse();
      side.run("BEGIN", "SELECT n FROM t");
      assertThat(side.store.outlook().applicationReads()).isTrue();
      side.run("COMMIT", "CREATE TABLE u(a)", "BEGIN", "SELECT n FROM t");
      assertThat(side.store.schema().settled()).isFalse();
      side.run("UPDATE t SET n=1", "COMMIT");
      settleSchema();
    } finally {
      ApplicationTransactions.embedded(file, false);
    }
  }
}
