package dev.marmot.sqlite.file.content;

import java.util.List;

/**
 * What one table held at one moment, to compare files by. Immutable.
 *
 * @param table its name in lower case (ASCII)
 * @param hash of the rows that replicate; those whose key holds a NULL do not
 * @param columns names in lower case, sorted
 */
public record TableContent(String table, TableHash hash, List<String> columns) {
  public TableContent {
    columns = List.copyOf(columns);
  }

  public long rows() {
    return hash.rows();
  }
}
