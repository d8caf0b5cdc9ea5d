package dev.marmot.sqlite.machine.store;

import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.schema.DatabaseSchema;
import dev.marmot.sqlite.schema.SchemaReader;
import dev.marmot.sqlite.schema.TablePatterns;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

/** The tables of a file that are not excluded and cannot replicate. Stateless. */
public final class Unsupported {
  private static final Duration LOCK_WAIT = Duration.ofSeconds(5);

  private Unsupported() {}

  public static List<DatabaseSchema.RefusedTable> in(Path database, TablePatterns excluded) {
    DatabaseFile file = new DatabaseFile(database, LOCK_WAIT);
    try (Connection connection = file.connect()) {
      return new SchemaReader(excluded).read(connection).unsupported();
    } catch (SQLException e) {
      throw file.explained("read", e);
    }
  }
}
