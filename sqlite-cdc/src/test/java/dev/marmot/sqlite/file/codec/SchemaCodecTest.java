package dev.marmot.sqlite.file.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.InvalidProtocolBufferException;
import dev.marmot.proto.v1.SchemaPart;
import dev.marmot.proto.v1.SchemaStep;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedColumn;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.SchemaChange;
import dev.marmot.sqlite.file.ddl.SchemaChange.HeaderNumber;
import dev.marmot.sqlite.file.ddl.SchemaObject;
import dev.marmot.sqlite.file.ddl.SchemaObject.Kind;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SchemaCodecTest {
  private static final MigratedTable TABLE =
      new MigratedTable(
          -7,
          "Größe \"x\"",
          "CREATE TABLE \"Größe \"\"x\"\"\"(a, b)",
          List.of(
              new MigratedColumn(Long.MIN_VALUE, "a", new SqliteValue.Text(new byte[] {-61, 40})),
              new MigratedColumn(3, "b", SqliteValue.Null.NULL)),
          List.of(3L, Long.MIN_VALUE));

  private static final MigratedTable KEYLESS =
      new MigratedTable(8, "k", "CREATE TABLE k(a)", List.of(), List.of());

  private static final String BODY = " AFTER DELETE ON k BEGIN SELECT 1; END";
  private static final Map<Kind, String> TEXTS =
      Map.of(
          Kind.INDEX,
          "CREATE INDEX o ON k(a)",
          Kind.VIEW,
          "CREATE VIEW o AS SELECT 1",
          Kind.TRIGGER,
          "CREATE TRIGGER o" + BODY,
          Kind.VIRTUAL_TABLE,
          "CREATE VIRTUAL TABLE o USING fts5(a)");

  @Test
  void changes_comeBack_stepByStep() throws InvalidProtocolBufferException {
    List<SchemaChange.Step> steps =
        Stream.<SchemaChange.Step>concat(
                Stream.of(
                    new SchemaChange.TableCreated(TABLE),
                    new SchemaChange.TableAltered(KEYLESS, TABLE),
                    new SchemaChange.TableDropped(-1),
                    new SchemaChange.NumberSet(HeaderNumber.USER_VERSION, 0),
                    new SchemaChange.NumberSet(HeaderNumber.APPLICATION_ID, -5)),
                Stream.of(Kind.values())
                    .flatMap(
                        kind ->
                            Stream.of(
                                new SchemaChange.ObjectSet(
                                    new SchemaObject(
                                        kind, "o", 8, Objects.requireNonNull(TEXTS.get(kind)))),
                                new SchemaChange.ObjectDropped(kind, "o"))))
            .toList();
    SchemaChange change = new SchemaChange(-9, 12, 7, steps);
    byte[] bytes = SchemaCodec.encode(change).toByteArray();
    assertThat(SchemaCodec.decode(SchemaPart.parseFrom(bytes))).isEqualTo(change);
  }

  @Test
  void schema_comesBack_withItsOrder() {
    FileSchema schema =
        new FileSchema(
            Map.of(-7L, TABLE, 8L, KEYLESS),
            List.of(
                new SchemaObject(Kind.TRIGGER, "z", 8, "CREATE TRIGGER z" + BODY),
                new SchemaObject(Kind.TRIGGER, "a", 8, "CREATE TRIGGER a" + BODY)),
            3,
            -4,
            Set.of(99L),
            Set.of(-1L, 2L),
            77);
    FileSchema decoded = SchemaCodec.decode(SchemaCodec.encode(schema));
    assertThat(decoded).isEqualTo(schema);
    assertThat(List.copyOf(decoded.tables().keySet()))
        .isEqualTo(List.copyOf(schema.tables().keySet()));
  }

  @Test
  void stepOfANewerVersion_isRefused() {
    SchemaPart part = SchemaPart.newBuilder().addSteps(SchemaStep.getDefaultInstance()).build();
    assertThatThrownBy(() -> SchemaCodec.decode(part)).hasMessageContaining("newer version");
    assertThatThrownBy(() -> SchemaCodec.decode(new byte[] {-1})).hasMessageContaining("damaged");
  }
}
