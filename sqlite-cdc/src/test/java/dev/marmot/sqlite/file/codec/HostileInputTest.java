package dev.marmot.sqlite.file.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.github.luben.zstd.Zstd;
import dev.marmot.proto.v1.SchemaState;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.file.db.Statements;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What rows and schemas of another node cannot do here. */
class HostileInputTest {
  @Test
  void frameOfCountlessEmptyMessages_isKnownToBeLarge_beforeItIsDecoded() throws IOException {
    byte[] raw = "\n\0".repeat(1 << 20).getBytes(StandardCharsets.UTF_8);
    assertThat(FrameSize.of(Zstd.compress(raw), raw.length)).isGreaterThan(64L << 20);
    assertThatThrownBy(() -> FrameSize.checkRoom(Runtime.getRuntime().maxMemory()))
        .isNotInstanceOf(CodecException.class)
        .hasMessageContaining("more heap");
  }

  @Test
  void schemaOfASnapshot_runsNoQuery() {
    SchemaState.Builder schema = SchemaState.newBuilder();
    schema.addTablesBuilder().setName("t").setSql("CREATE TABLE t AS SELECT zeroblob(1e9)");
    assertThatThrownBy(() -> SchemaCodec.decode(schema.build().toByteArray()))
        .hasMessageContaining("not a CREATE statement");
  }

  /** {@link CreateText} relies on this; another version of the driver might do otherwise. */
  @Test
  void sqliteOfMarmot_runsOneStatement_andItsSchemaReachesNoFile(@TempDir Path directory)
      throws Exception {
    Path stolen = directory.resolve("stolen");
    try (Connection connection =
        new DatabaseFile(Files.createFile(directory.resolve("a.db")), Duration.ZERO).connect()) {
      Statements.execute(connection, "CREATE TABLE t(v); VACUUM INTO '" + stolen + "'");
      assertThat(stolen).doesNotExist();
      for (String effect :
          List.of(
              "SELECT load_extension('x')",
              "SELECT writefile('x', 1)",
              "SELECT readfile('x')",
              "SELECT fts3_tokenizer('simple')",
              "SELECT * FROM fsdir('.')",
              "UPDATE sqlite_dbpage SET data=zeroblob(4096)")) {
        Statements.execute(
            connection, "CREATE TRIGGER x AFTER INSERT ON t BEGIN " + effect + "; END");
        assertThatThrownBy(() -> Statements.execute(connection, "INSERT INTO t VALUES(1)"))
            .as(effect)
            .hasMessageFindingMatch("unsafe use|no such");
        Statements.execute(connection, "DROP TRIGGER x");
      }
    }
  }
}
