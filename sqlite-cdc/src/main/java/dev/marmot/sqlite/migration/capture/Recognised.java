package dev.marmot.sqlite.migration.capture;

import dev.marmot.sqlite.file.ddl.FileSchema;
import dev.marmot.sqlite.file.ddl.SchemaChange;
import dev.marmot.sqlite.file.ddl.state.Header;
import dev.marmot.sqlite.file.ddl.state.KnownFile;
import dev.marmot.sqlite.schema.TableSchema;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A changed file whose tables and columns have been told from each other. Immutable.
 *
 * @param header of the moment at which the file was read
 * @param newestSeq newest row of the change log at that moment
 * @param formerSeq newest row of the change log that the former state is known to contain
 * @param watched whether a read snapshot has shown the former state
 * @param late rows of other nodes that arrived after a tool had copied their table
 */
record Recognised(
    Header header,
    FileSchema schema,
    List<Table> tables,
    long newestSeq,
    long formerSeq,
    boolean watched,
    LateRows late) {
  Recognised {
    tables = List.copyOf(tables);
  }

  /**
   * What is known from now on.
   *
   * @param ordered what the order log has made of it
   * @param known this schema, as the changes make it of the one before
   */
  KnownFile known(FileSchema ordered, FileSchema known, List<SchemaChange> pending) {
    Map<Long, Long> numbers = new HashMap<>();
    tables.forEach(table -> numbers.put(table.id(), table.table().id()));
    return new KnownFile(header, ordered, known, numbers, pending);
  }

  /**
   * A table as it is now.
   *
   * @param former number under which its keys were logged before; 0 when the table is new
   */
  record Table(long id, TableSchema table, long former, Rows rows) {
    /** Whether other hooks log its keys now. */
    boolean rebuilt() {
      return former != 0 && former != table.id();
    }
  }

  /** What is known of the rows of a table that nobody logged. */
  enum Rows {
    /** All of them are new. */
    NEW,
    /** The hooks have logged every change. */
    LOGGED,
    /** Those that differ from what they were are noted. */
    COMPARED,
    /** Some have probably changed, and nothing tells which: all are sent. */
    UNCERTAIN,
    /** Probably none has changed, but there is no proof: they are compared with other nodes. */
    UNPROVEN
  }
}
