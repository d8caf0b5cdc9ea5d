package dev.marmot.node.backup.restore;

import dev.marmot.sqlite.apply.backup.RestoreCheck;
import dev.marmot.sqlite.apply.backup.SchemaRestore;
import dev.marmot.sqlite.apply.install.Restoration;
import dev.marmot.sqlite.apply.snapshot.SqliteSnapshot;
import dev.marmot.sqlite.machine.store.SqliteReplicaStore;
import dev.marmot.sqlite.schema.TablePatterns;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/** Writes a backup over a database, in a restore and in its rehearsal. Immutable. */
record RowWriter(Path database, SqliteReplicaStore store) {
  /** On the thread that owns the store, which then watches the later writes. */
  RestoreCheck write(SqliteSnapshot backup, Restoration.Mode mode) {
    TablePatterns excluded = store.options().excluded();
    if (!SchemaRestore.plan(database, backup, excluded).changes().isEmpty()) {
      Map<String, Long> differing = new HashMap<>(store.restore(backup, true));
      differing.values().removeIf(rows -> rows == 0);
      SchemaRestore.run(database, backup, excluded, differing.keySet());
    }
    RestoreCheck check = new RestoreCheck(database, backup, excluded, store.watchWrites());
    var unused = store.restore(backup, mode);
    SchemaRestore.raiseSequences(database, backup);
    return check;
  }
}
