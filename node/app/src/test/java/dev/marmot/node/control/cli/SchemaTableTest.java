package dev.marmot.node.control.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.marmot.node.control.api.FakeControlPlane;
import dev.marmot.proto.v1.ConflictEntry;
import dev.marmot.proto.v1.MissingObject;
import dev.marmot.proto.v1.OrderedSchemaChange;
import dev.marmot.proto.v1.SchemaChangesReply;
import dev.marmot.proto.v1.SchemaStatus;
import org.junit.jupiter.api.Test;

class SchemaTableTest {
  @Test
  void everythingThatIsThere_isShown_andTextsWhole() {
    String sql = "CREATE INDEX i\n    ON t(" + "a".repeat(100) + ")";
    String text =
        SchemaTable.render(
            SchemaChangesReply.newBuilder()
                .setStatus(
                    SchemaStatus.newBuilder()
                        .setMode("hold")
                        .setMade(3)
                        .setConverting("fill table t: 2 of 9 rows")
                        .setWaiting("node 2: drop table u"))
                .addWaiting(
                    OrderedSchemaChange.newBuilder()
                        .setPosition(15)
                        .setOrigin(2)
                        .setChange("drop table u"))
                .addPending("create view v")
                .addMissing(MissingObject.newBuilder().setName("x").setReason("no such module: m"))
                .addChanges(
                    OrderedSchemaChange.newBuilder()
                        .setPosition(12)
                        .setOrigin(1)
                        .setChange("create table t(a)"))
                .addConflicts(
                    ConflictEntry.newBuilder()
                        .setPosition(12)
                        .addKey(FakeControlPlane.value("name", "TEXT", "i"))
                        .addLosing(FakeControlPlane.value("sql", "TEXT", sql))
                        .addLosing(FakeControlPlane.value("why", "TEXT", "no such column: a")))
                .build());
    assertThat(text)
        .startsWith("schema changes made: 3 (replicate-schema hold)")
        .contains("while the application keeps writing: fill table t: 2 of 9 rows")
        .contains("15  n2    drop table u", "create view v", "no such module: m", "n1")
        .contains("i: no such column: a")
        .endsWith(sql.replace("\n", "\n    "));
  }

  @Test
  void snapshotThatWaits_isTold() {
    SchemaStatus status =
        SchemaStatus.newBuilder().setMode("hold").setWaiting("a snapshot").build();
    assertThat(SchemaTable.render(SchemaChangesReply.newBuilder().setStatus(status).build()))
        .endsWith("waiting for marmot schema apply\n  a snapshot");
  }
}
