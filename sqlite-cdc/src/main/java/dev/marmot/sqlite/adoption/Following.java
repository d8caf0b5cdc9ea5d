package dev.marmot.sqlite.adoption;

import java.sql.SQLException;

/** What is done to a file, in one transaction, so that it has the schema changes of others. */
interface Following {
  KnownFile run(SchemaFollower file) throws SQLException;

  /** What became of an attempt. */
  enum Followed {
    NOT_YET,
    ALONE,
    WITH_ROWS
  }
}
