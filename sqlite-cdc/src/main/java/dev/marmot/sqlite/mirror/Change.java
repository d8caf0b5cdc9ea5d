package dev.marmot.sqlite.mirror;

import dev.marmot.sqlite.RowImage;
import dev.marmot.sqlite.RowPatches;
import dev.marmot.sqlite.apply.Constraints.Collision;
import dev.marmot.sqlite.apply.Reference;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * One row on its way from its former version to a wanted one, which may have another key. A
 * tombstone stands for no row. Confined to one {@link Fit}.
 */
public final class Change {
  /** Why the row changes. */
  public enum Source {
    /** An application has written it. */
    WRITE,
    /** The wanted row is another one under the same key. */
    REPLACEMENT,
    /** It was not meant to change, but a constraint may need that. */
    CONSTRAINT
  }

  private final Source source;

  /** The former one, the wanted one, and then each that it was given instead. */
  private final List<RowImage> versions = new ArrayList<>(2);

  public Change(RowImage former, RowImage wanted, Source source) {
    this.source = source;
    versions.add(former);
    versions.add(wanted);
  }

  public RowImage former() {
    return versions.get(0);
  }

  RowImage wanted() {
    return versions.get(1);
  }

  /** What is to be stored now. */
  public RowImage row() {
    return versions.get(versions.size() - 1);
  }

  List<RowImage> versions() {
    return versions;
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
