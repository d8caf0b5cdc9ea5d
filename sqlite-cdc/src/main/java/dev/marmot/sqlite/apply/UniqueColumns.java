package dev.marmot.sqlite.apply;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.apply.UniqueProbe.Place;
import dev.marmot.sqlite.file.db.LargeValues;
import dev.marmot.sqlite.file.table.Affinity;
import dev.marmot.sqlite.file.table.RowReader;
import dev.marmot.sqlite.file.table.RowReader.StoredRow;
import dev.marmot.sqlite.file.table.ShapeMapping;
import dev.marmot.sqlite.schema.Sql;
import dev.marmot.sqlite.schema.TableSchema;
import dev.marmot.sqlite.schema.TableSchema.KeyColumn;
import dev.marmot.sqlite.schema.TableSchema.UniqueIndex;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;

/**
 * Which rows of a table exclude each other on its secondary UNIQUE indexes. Confined to the applier
 * thread.
 */
public final class UniqueColumns implements AutoCloseable {
  private final RowReader reader;
  private final PerShape<ShapeMapping> mappings;
  private final List<UniqueProbe> probes = new ArrayList<>();
  private final int[] columns;
  private final int[] keyParts;

  UniqueColumns(
      Connection connection, TableSchema schema, RowReader reader, PerShape<ShapeMapping> mappings)
      throws SQLException {
    this.reader = reader;
    this.mappings = mappings;
    Set<String> unique = new HashSet<>();
    if (!schema.uniqueIndexes().isEmpty()) {
      Map<String, Affinity> affinities = Affinity.of(connection, schema.name());
      for (UniqueIndex index : schema.uniqueIndexes()) {
        probes.add(new UniqueProbe(connection, schema, index, affinities, reader));
        index.columns().forEach(column -> unique.add(Sql.fold(column)));
      }
    }
    this.columns = positions(schema.columns(), unique);
    this.keyParts = positions(schema.key().stream().map(KeyColumn::name).toList(), unique);
  }

  private static int[] positions(List<String> names, Set<String> folded) {
    return IntStream.range(0, names.size())
        .filter(i -> folded.contains(Sql.fold(names.get(i))))
        .toArray();
  }

  /** Whether an image differs from the stored row in columns on which an index depends. */
  boolean change(RowImage image, StoredRow row) {
    ShapeMapping mapping = mappings.of(image.shape());
    for (int column : columns) {
      SqliteValue value = image.tombstone() ? null : mapping.column(image, column);
      if (value != null && !value.equals(row.values().get(column))) {
        return true;
      }
    }
    List<SqliteValue> key = mapping.key(image).orElse(row.key());
    for (int part : keyParts) {
      if (!key.get(part).equals(row.key().get(part))) {
        return true;
      }
    }
    return false;
  }

  /** Stored rows that the image collides with; its own row among them. */
  public List<StoredRow> colliders(RowImage image) throws SQLException {
    List<StoredRow> found = new ArrayList<>();
    forEachCollider(image, (row, index) -> found.add(row));
    return found;
  }

  /** The same, each with the places of its index's columns. */
  void forEachCollider(RowImage image, BiConsumer<StoredRow, List<UniqueProbe.Place>> visitor)
      throws SQLException {
    for (UniqueProbe probe : probes) {
      Optional<List<SqliteValue>> values = indexed(image, probe);
      if (values.isPresent()) {
        probe.colliders(values.get()).forEach(row -> visitor.accept(row, probe.places()));
      }
    }
  }

  /** The image's values of the columns of an index; what it lacks is taken from its stored row. */
  private Optional<List<SqliteValue>> indexed(RowImage image, UniqueProbe probe)
      throws SQLException {
    if (image.tombstone()) {
      return Optional.empty();
    }
    ShapeMapping mapping = mappings.of(image.shape());
    Optional<List<SqliteValue>> key = mapping.key(image);
    List<SqliteValue> values = new ArrayList<>(probe.places().size());
    StoredRow stored = null;
    for (Place place : probe.places()) {
      SqliteValue value = null;
      if (place.key() >= 0) {
        value = key.isPresent() ? key.get().get(place.key()) : null;
      } else if (place.column() >= 0) {
        value = mapping.column(image, place.column());
      }
      if (value == null) {
        stored = stored == null && key.isPresent() ? reader.find(key.get()) : stored;
        if (stored == null || place.column() < 0) {
          return Optional.empty();
        }
        value = stored.values().get(place.column());
      }
      values.add(value);
    }
    return Optional.of(values);
  }

  @Override
  public void close() throws SQLException {
    for (UniqueProbe probe : probes) {
      probe.close();
    }
  }

  /** The stored rows that have a UNIQUE value of an image, on any connection. */
  public static List<StoredRow> collidersIn(
      Connection connection, TableSchema table, RowImage image) throws SQLException {
    try (RowReader reader = new RowReader(connection, table, LargeValues.COMPARED);
        UniqueColumns unique =
            new UniqueColumns(
                connection,
                table,
                reader,
                new PerShape<>(shape -> ShapeMapping.of(shape, table.shape())))) {
      return unique.colliders(image);
    }
  }
}
