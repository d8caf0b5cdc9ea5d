package dev.marmot.sqlite.file.ddl.state;

import java.sql.Connection;
import java.sql.SQLException;

/**
 * Keeps the applier from changing a file's schema while the application does, and tells the
 * applier's changes from the application's. Called on the applier's thread.
 */
public interface SchemaGate {
  /** The known schema of the file. */
  KnownFile known() throws SQLException;

  /** Waits until the application has finished changing the schema and the change is captured. */
  void awaitSettled();

  /** No schema change is captured until {@link #unlock}. */
  void lock();

  /** The open transaction makes this the known schema if it commits before {@link #unlock}. */
  void expect(KnownFile next, Connection transaction) throws SQLException;

  /** Marmot has committed a transaction. */
  void committed() throws SQLException;

  /** Ends {@link #lock}. */
  void unlock();

  /** Advances the read snapshot, so that it does not block a checkpoint. */
  void movePin();
}
