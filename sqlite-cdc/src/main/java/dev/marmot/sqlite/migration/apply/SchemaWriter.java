package dev.marmot.sqlite.migration.apply;

import dev.marmot.sqlite.file.db.Waiting;
import java.sql.SQLException;

/**
 * Runs transactions that make or remove tables of Marmot's own, so that nobody takes them for a
 * change of the application.
 */
public interface SchemaWriter {
  /**
   * Runs one, waiting for the application's locks.
   *
   * @param what completes "cannot ..."
   */
  <T> T write(String what, Waiting.Action<T> action) throws SQLException;

  /**
   * Is told how far something is that takes long; often.
   *
   * @param what in the infinitive
   * @param all rows that it is about, nearly
   */
  default void progress(String what, long done, long all) {}

  /** Is told that one of many short transactions is committed. */
  default void stepped() throws SQLException {}
}
