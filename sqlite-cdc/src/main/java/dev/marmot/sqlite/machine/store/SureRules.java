package dev.marmot.sqlite.machine.store;

import dev.marmot.sqlite.capture.patch.PolicyRule;
import dev.marmot.sqlite.file.db.DatabaseFile;
import dev.marmot.sqlite.schema.Frameworks;
import dev.marmot.sqlite.schema.SchemaReader;
import dev.marmot.sqlite.schema.TablePatterns;
import dev.marmot.sqlite.schema.TableSchema;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;

/** The rules that follow from a file's tables beyond doubt. Stateless. */
public final class SureRules {
  private static final Duration LOCK_WAIT = Duration.ofSeconds(5);

  private SureRules() {}

  public static List<PolicyRule> of(Frameworks frameworks) {
    return frameworks.caches().stream().map(PolicyRule::disposable).toList();
  }

  /** Writes nothing to the file. */
  public static List<PolicyRule> of(Path database, TablePatterns excluded) {
    DatabaseFile file = new DatabaseFile(database, LOCK_WAIT);
    try (Connection connection = file.connectReadOnly()) {
      List<String> tables =
          new SchemaReader(excluded)
              .read(connection).all().stream().map(TableSchema::name).sorted().toList();
      return of(Frameworks.of(database, tables));
    } catch (SQLException e) {
      throw file.explained("read", e);
    }
  }
}
