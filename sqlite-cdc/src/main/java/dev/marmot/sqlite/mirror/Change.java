package dev.marmot.sqlite.mirror;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.apply.Constraints.Collision;
import dev.marmot.sqlite.apply.Reference;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/**
 * One row on its way from its former version to a wanted one, which may have another key. A
 * tombstone stands for no row. Confined to one {@link Fit}.
 */
public record Change(Versions rows, int number, Source source) {
  /** Why the row changes. */
  public enum Source {
    /** An application has written it. */
    WRITE,
    /** The wanted row is another one under the same key. */
    REPLACEMENT,
    /** It was not meant to change, but a constraint may need that. */
    CONSTRAINT
  }

  public RowImage former() {
    return rows.former(number);
  }

  RowImage wanted() {
    return rows.wanted(number);
  }

  /** What is to be stored now. */
  public RowImage row() {
    List<RowImage> later = rows.later(number);
    return later.isEmpty() ? wanted() : later.getLast();
  }

  /** The former one, the wanted one, and then each that it was given instead. */
  Stream<RowImage> versions() {
    return Stream.concat(Stream.of(former(), wanted()), rows.later(number).stream());
  }

  // Written out: Java's first compiler makes the generated ones slow.
  @Override
  public boolean equals(Object other) {
    return other instanceof Change change && change.number == number && change.rows.equals(rows);
  }

  @Override
  public int hashCode() {
    return number;
  }

  boolean isDerived() {
    return source == Source.CONSTRAINT;
  }

  public boolean isNew() {
    return former().tombstone();
  }

  /** Whether both are rows, under different keys. */
  static boolean moves(RowImage from, RowImage to) {
    return !from.tombstone() && !to.tombstone() && from.keyHash() != to.keyHash();
  }

  public static boolean same(RowImage one, RowImage other) {
    return one.tombstone() ? other.tombstone() : one.sameContent(other);
  }

  /** The columns in which the row differs from its former version. */
  List<Integer> columns() {
    return RowPatches.differing(row(), row().with(RowPatches.valuesFor(former(), row())));
  }

  /** Whether its value in that index is not the former one. */
  boolean claims(Collision collision) {
    return isNew()
        || (collision.inKey() && !former().key().equals(row().key()))
        || !Collections.disjoint(collision.columns(), columns());
  }

  /** Whether the children of one of its versions still mean this row. */
  boolean standsFor(RowImage version, Reference reference) {
    return source == Source.REPLACEMENT
        ? version.sameContent(row())
        : reference.to(version).filter(values -> reference.names(values, row())).isPresent();
  }
}
