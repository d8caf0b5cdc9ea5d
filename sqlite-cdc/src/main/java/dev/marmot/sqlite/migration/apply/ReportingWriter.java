package dev.marmot.sqlite.migration.apply;

import dev.marmot.sqlite.file.db.Checkpoints;
import dev.marmot.sqlite.file.db.Waiting;
import java.sql.SQLException;
import java.util.Locale;

/**
 * Keeps for operators how far a long conversion is, and its write-ahead log short. Confined to the
 * applier's thread, but for {@link #now}.
 */
public final class ReportingWriter implements SchemaWriter {
  private final SchemaWriter writer;
  private final Checkpoints checkpoints;
  private volatile String now = "";

  public ReportingWriter(SchemaWriter writer, Checkpoints checkpoints) {
    this.checkpoints = checkpoints;
    this.writer = writer;
  }

  @Override
  public <T> T write(String what, Waiting.Action<T> action) throws SQLException {
    return writer.write(what, action);
  }

  @Override
  public void progress(String what, long done, long all) {
    now = String.format(Locale.ROOT, "%s: %,d of %,d rows", what, Math.min(done, all), all);
  }

  @Override
  public void stepped() throws SQLException {
    checkpoints.run();
  }

  /** What is done now, as in "fill table t: 2,000 of 10,000 rows"; empty when nothing is. */
  public String now() {
    return now;
  }

  /** The conversion is over. */
  public void end() {
    now = "";
  }
}
