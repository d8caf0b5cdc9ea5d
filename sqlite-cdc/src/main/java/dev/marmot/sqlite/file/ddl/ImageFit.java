package dev.marmot.sqlite.file.ddl;

import dev.marmot.sqlite.Edit;
import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.SqliteValue;
import dev.marmot.sqlite.TableShape;
import dev.marmot.sqlite.schema.NameIds;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What becomes of images of one shape under another schema
 * (docs/internals/schema.md#rows-of-another-schema). Immutable.
 *
 * <p>A source is a place in the key values followed by the others; negative for none.
 */
public final class ImageFit {
  public static final ImageFit UNCHANGED = new ImageFit(null, false);
  private static final ImageFit GONE = new ImageFit(null, true);

  private final @Nullable TableShape to;
  private final boolean gone;
  private final boolean sameShape;
  private final int[] keys;
  private final List<Target> targets;
  private final Set<Integer> lost;

  /**
   * A column that is no part of the key.
   *
   * @param fill for images that do not have it
   * @param notNull whether the table or the common one refuses NULL
   * @param ownNotNull whether the table itself does
   */
  private record Target(
      long id, int source, SqliteValue fill, boolean notNull, boolean ownNotNull) {
    SqliteValue of(RowImage image) {
      SqliteValue value = source < 0 ? fill : value(image, source);
      // Whoever wrote the row did not know that the column refuses NULL now.
      return notNull && value == SqliteValue.Null.NULL ? fill : value;
    }
  }

  /** Without a place for the images. */
  private ImageFit(@Nullable TableShape to, boolean gone) {
    this.to = to;
    this.gone = gone;
    this.sameShape = true;
    this.keys = new int[0];
    this.targets = List.of();
    this.lost = Set.of();
  }

  private ImageFit(
      TableShape from, TableShape to, int[] keys, MigratedTable table, MigratedTable common) {
    this.to = to;
    this.gone = false;
    this.sameShape = from.equals(to);
    this.keys = keys;
    this.targets = new ArrayList<>();
    Map<Long, Integer> sources = sources(from);
    Set<Long> notNull = table.notNull();
    Set<Long> stillNotNull = common.notNull();
    for (long id : ids(to).subList(to.keyColumns().size(), ids(to).size())) {
      // Where only this file allows NULL so far, all others store the fill.
      boolean filled = stillNotNull.contains(id);
      SqliteValue fill =
          (filled ? common : table)
              .column(id)
              .map(MigratedColumn::fill)
              .orElse(SqliteValue.Null.NULL);
      targets.add(
          new Target(
              id,
              sources.getOrDefault(id, -1),
              fill,
              filled || notNull.contains(id),
              notNull.contains(id)));
    }
    this.lost = new HashSet<>();
    sources.forEach(
        (id, source) -> {
          if (table.column(id).isEmpty()) {
            lost.add(source);
          }
        });
  }

  /**
   * Compares two shapes of a table.
   *
   * @param schema the other one
   * @param shapes of its tables, by name, as far as they replicate
   */
  public static ImageFit of(
      TableShape from, FileSchema schema, Function<String, Optional<TableShape>> shapes) {
    return of(from, schema, schema, shapes);
  }

  /**
   * The same for a file that may have changes of its own.
   *
   * @param ordered the schema without them, which the others have when these images arrive
   */
  public static ImageFit of(
      TableShape from,
      FileSchema schema,
      FileSchema ordered,
      Function<String, Optional<TableShape>> shapes) {
    MigratedTable table = schema.tables().get(NameIds.table(from));
    if (table == null) {
      return GONE;
    }
    // Where the row has no place here, whoever writes it says why.
    return shapes
        .apply(table.name())
        .flatMap(to -> of(from, to, table, ordered.tables().getOrDefault(table.id(), table)))
        .orElse(UNCHANGED);
  }

  /**
   * The same for one table; empty if its key has changed.
   *
   * @param common the table without the file's own changes
   */
  public static Optional<ImageFit> of(
      TableShape from, TableShape to, MigratedTable table, MigratedTable common) {

    Map<Long, Integer> sources = sources(from);
    int[] keys =
        from.rowidKey()
            ? new int[] {0}
            : ids(to).stream()
                .limit(to.keyColumns().size())
                .mapToInt(id -> sources.getOrDefault(id, -1))
                .toArray();
    return to.rowidKey() != from.rowidKey() || IntStream.of(keys).anyMatch(source -> source < 0)
        ? Optional.empty()
        : Optional.of(new ImageFit(from, to, keys, table, common));
  }

  /** Where the columns are, by identity. */
  private static Map<Long, Integer> sources(TableShape shape) {
    List<Long> ids = ids(shape);
    int shift = shape.rowidKey() ? 1 : 0; // the rowid has no identity
    Map<Long, Integer> sources = new HashMap<>();
    for (int i = 0; i < ids.size(); i++) {
      sources.put(ids.get(i), i + shift);
    }
    return sources;
  }

  private static List<Long> ids(TableShape shape) {
    if (!shape.ids().columns().isEmpty()) {
      return shape.ids().columns();
    }
    long table = NameIds.table(shape);
    return Stream.concat(shape.keyColumns().stream(), shape.columns().stream())
        .map(name -> NameIds.column(table, name))
        .toList();
  }

  private static SqliteValue value(RowImage image, int source) {
    int keys = image.key().size();
    return source < keys ? image.key().get(source) : image.values().get(source - keys);
  }

  /** Whether the table was dropped. */
  public boolean isGone() {
    return gone;
  }

  /** The image under the present names; itself when nothing differs, or when its key does. */
  public RowImage apply(RowImage image) {
    if (to == null || (sameShape && !breaksNotNull(image))) {
      return image;
    }
    return new RowImage(
        to,
        IntStream.of(keys).mapToObj(source -> value(image, source)).toList(),
        image.tombstone() ? List.of() : targets.stream().map(target -> target.of(image)).toList(),
        image.tombstone(),
        image.over(),
        image.keyHash(),
        image.inserted(),
        image.resent(),
        image.movable(),
        image.ownership(),
        edit(image),
        image.originRowid(),
        image.writtenMillis());
  }

  /** A column that the writer of a patch did not know counts as unchanged. */
  private Edit edit(RowImage image) {
    if (image.edit().former().isEmpty()) {
      return image.edit();
    }
    RowImage before = RowPatches.before(image);
    List<Edit.Former> fitted = new ArrayList<>();
    for (int i = 0; i < targets.size(); i++) {
      for (Edit.Former former : image.edit().former()) {
        if (targets.get(i).source() == image.key().size() + former.column()) {
          fitted.add(new Edit.Former(i, targets.get(i).of(before), former.counter()));
        }
      }
    }
    return new Edit(image.edit().kind(), fitted, image.edit().newKey());
  }

  /** A fitted image with the values of another one in the columns that its writer did not know. */
  public RowImage completed(RowImage fitted, RowImage other) {
    if (fitted.tombstone() || other.values().size() != targets.size() || targets.isEmpty()) {
      return fitted;
    }
    return fitted.with(
        IntStream.range(0, targets.size())
            .mapToObj(i -> (targets.get(i).source() < 0 ? other : fitted).values().get(i))
            .toList());
  }

  /**
   * A column in which {@link #apply} gives an image the fill.
   *
   * @param place among the values of the result
   * @param wasNull whether the image has NULL there; otherwise it lacks the column
   */
  public record Filled(int place, long column, boolean wasNull) {}

  /** Those of an image; usually none. */
  public List<Filled> filled(RowImage image) {
    List<Filled> found = new ArrayList<>(0);
    boolean whole = !image.tombstone() && image.values().size() == image.shape().columns().size();
    for (int i = 0; whole && i < targets.size(); i++) {
      Target target = targets.get(i);
      if (target.source() < 0
          || (target.ownNotNull() && value(image, target.source()) == SqliteValue.Null.NULL)) {
        found.add(new Filled(i, target.id(), target.source() >= 0));
      }
    }
    return found;
  }

  private boolean breaksNotNull(RowImage image) {
    for (int i = 0; i < targets.size() && !image.tombstone(); i++) {
      if (targets.get(i).notNull() && image.values().get(i) == SqliteValue.Null.NULL) {
        return true;
      }
    }
    return false;
  }

  /** Whether the table was dropped, or a column in which the image has a value. */
  public boolean losesValues(RowImage image) {
    return !image.tombstone()
        && (gone
            || (!lost.isEmpty()
                && lost.stream()
                    .anyMatch(source -> value(image, source) != SqliteValue.Null.NULL)));
  }
}
