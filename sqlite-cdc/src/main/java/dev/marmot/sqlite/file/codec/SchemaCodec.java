package dev.marmot.sqlite.file.codec;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.marmot.proto.v1.ColumnDefinition;
import dev.marmot.proto.v1.ObjectDefinition;
import dev.marmot.proto.v1.SchemaPart;
import dev.marmot.proto.v1.SchemaState;
import dev.marmot.proto.v1.SchemaStep;
import dev.marmot.proto.v1.TableAlteration;
import dev.marmot.proto.v1.TableDefinition;
import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.MigratedColumn;
import dev.marmot.sqlite.file.ddl.MigratedTable;
import dev.marmot.sqlite.file.ddl.SchemaChange;
import dev.marmot.sqlite.file.ddl.SchemaChange.HeaderNumber;
import dev.marmot.sqlite.file.ddl.SchemaChange.NumberSet;
import dev.marmot.sqlite.file.ddl.SchemaChange.ObjectDropped;
import dev.marmot.sqlite.file.ddl.SchemaChange.ObjectSet;
import dev.marmot.sqlite.file.ddl.SchemaChange.Step;
import dev.marmot.sqlite.file.ddl.SchemaChange.TableAltered;
import dev.marmot.sqlite.file.ddl.SchemaChange.TableCreated;
import dev.marmot.sqlite.file.ddl.SchemaChange.TableDropped;
import dev.marmot.sqlite.file.ddl.SchemaObject;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/** Schemas and their changes to protobuf messages and back. Pure functions. */
public final class SchemaCodec {
  /** After a change, each of a node's connections reads the same bytes. */
  private static final Cache<ByteString, FileSchema> RECENT =
      CacheBuilder.newBuilder().concurrencyLevel(1).maximumSize(4).softValues().build();

  private SchemaCodec() {}

  /** A schema as bytes, to be kept in a file. */
  public static byte[] encode(FileSchema schema) {
    SchemaState.Builder state =
        SchemaState.newBuilder()
            .setUserVersion(schema.userVersion())
            .setApplicationId(schema.applicationId())
            .setVersion(schema.version());
    schema.tables().values().forEach(table -> state.addTables(table(table)));
    schema.objects().forEach(object -> state.addObjects(object(object)));
    schema.usedIds().stream().sorted().forEach(state::addUsedIds);
    schema.changes().stream().sorted().forEach(state::addChanges);
    return state.build().toByteArray();
  }

  /** Reads it back. Throws {@link CodecException} when the bytes are no schema. */
  public static FileSchema decode(byte[] bytes) {
    ByteString key = ByteString.copyFrom(bytes);
    FileSchema schema = RECENT.getIfPresent(key);
    if (schema == null) {
      schema = parse(bytes);
      RECENT.put(key, schema);
    }
    return schema;
  }

  private static FileSchema parse(byte[] bytes) {
    SchemaState state;
    try {
      state = SchemaState.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw new CodecException(
          "cannot decode a schema: the " + bytes.length + " bytes are damaged", e);
    }
    refuseUnless(CreateText.onlyCreates(state));
    Map<Long, MigratedTable> tables = new LinkedHashMap<>();
    state.getTablesList().forEach(table -> tables.put(table.getId(), table(table)));
    return new FileSchema(
        tables,
        state.getObjectsList().stream().map(SchemaCodec::object).toList(),
        state.getUserVersion(),
        state.getApplicationId(),
        Set.copyOf(state.getUsedIdsList()),
        Set.copyOf(state.getChangesList()),
        state.getVersion());
  }

  /** Reads a change that is kept as bytes. Throws {@link CodecException} when they are none. */
  public static SchemaChange decodeChange(byte[] bytes) {
    return decode(part(bytes));
  }

  /** The message in which a change is kept as bytes. */
  public static SchemaPart part(byte[] bytes) {
    try {
      return SchemaPart.parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      throw new CodecException(
          "cannot decode a schema change: the " + bytes.length + " bytes are damaged", e);
    }
  }

  /** The change as a part of a change set. */
  public static SchemaPart encode(SchemaChange change) {
    SchemaPart.Builder part =
        SchemaPart.newBuilder()
            .setId(change.id())
            .setBase(change.base())
            .setSeen(change.seen())
            .addAllRewritten(change.rewritten())
            .setAfterSeq(change.afterSeq());
    change.steps().forEach(step -> part.addSteps(step(step)));
    return part.build();
  }

  /** Reads it back. Throws {@link CodecException} when a newer version wrote it. */
  public static SchemaChange decode(SchemaPart part) {
    refuseUnless(CreateText.onlyCreates(part));
    return new SchemaChange(
        part.getId(),
        part.getBase(),
        part.getSeen(),
        part.getStepsList().stream().map(SchemaCodec::step).toList(),
        part.getRewrittenList(),
        part.getAfterSeq());
  }

  private static void refuseUnless(boolean onlyCreates) {
    if (!onlyCreates) {
      throw new CodecException(
          "cannot decode a schema: it has SQL that is not a CREATE statement; find out who sent"
              + " it");
    }
  }

  private static SchemaStep step(Step step) {
    SchemaStep.Builder message = SchemaStep.newBuilder();
    if (step instanceof TableCreated created) {
      message.setCreated(table(created.table()));
    } else if (step instanceof TableAltered altered) {
      message.setAltered(
          TableAlteration.newBuilder()
              .setBefore(table(altered.before()))
              .setAfter(table(altered.after())));
    } else if (step instanceof TableDropped dropped) {
      message.setDropped(dropped.table());
    } else if (step instanceof ObjectSet set) {
      message.setObject(object(set.object()));
    } else if (step instanceof ObjectDropped dropped) {
      message.setDroppedObject(object(new SchemaObject(dropped.kind(), dropped.name(), 0, "")));
    } else if (step instanceof NumberSet set) {
      if (set.number() == HeaderNumber.USER_VERSION) {
        message.setUserVersion(set.value());
      } else {
        message.setApplicationId(set.value());
      }
    }
    return message.build();
  }

  private static Step step(SchemaStep step) {
    return switch (step.getKindCase()) {
      case CREATED -> new TableCreated(table(step.getCreated()));
      case ALTERED ->
          new TableAltered(
              table(step.getAltered().getBefore()), table(step.getAltered().getAfter()));
      case DROPPED -> new TableDropped(step.getDropped());
      case OBJECT -> new ObjectSet(object(step.getObject()));
      case DROPPED_OBJECT -> {
        SchemaObject object = object(step.getDroppedObject());
        yield new ObjectDropped(object.kind(), object.name());
      }
      case USER_VERSION -> new NumberSet(HeaderNumber.USER_VERSION, step.getUserVersion());
      case APPLICATION_ID -> new NumberSet(HeaderNumber.APPLICATION_ID, step.getApplicationId());
      case KIND_NOT_SET ->
          throw new CodecException(
              "cannot decode a schema change: a newer version wrote it; update this node");
    };
  }

  private static TableDefinition table(MigratedTable table) {
    TableDefinition.Builder message =
        TableDefinition.newBuilder()
            .setId(table.id())
            .setName(table.name())
            .setSql(table.sql())
            .addAllKey(table.key());
    for (MigratedColumn column : table.columns()) {
      message.addColumns(
          ColumnDefinition.newBuilder()
              .setId(column.id())
              .setName(column.name())
              .setFill(ValueCodec.encode(column.fill()))
              .setUniform(column.uniform())
              .setSeed(column.seed()));
    }
    return message.build();
  }

  private static MigratedTable table(TableDefinition table) {
    return new MigratedTable(
        table.getId(),
        table.getName(),
        table.getSql(),
        table.getColumnsList().stream()
            .map(
                c ->
                    new MigratedColumn(
                        c.getId(),
                        c.getName(),
                        ValueCodec.decode(c.getFill()),
                        c.getUniform(),
                        c.getSeed()))
            .toList(),
        table.getKeyList());
  }

  private static ObjectDefinition object(SchemaObject object) {
    return ObjectDefinition.newBuilder()
        .setKind(ObjectDefinition.Kind.valueOf(object.kind().name()))
        .setName(object.name())
        .setTable(object.table())
        .setSql(object.sql())
        .build();
  }

  private static SchemaObject object(ObjectDefinition object) {
    if (object.getKind() == ObjectDefinition.Kind.UNRECOGNIZED) {
      throw new CodecException(
          "cannot decode " + object.getName() + ": a newer version wrote it; update this node");
    }
    return new SchemaObject(
        SchemaObject.Kind.valueOf(object.getKind().name()),
        object.getName(),
        object.getTable(),
        object.getSql());
  }
}
