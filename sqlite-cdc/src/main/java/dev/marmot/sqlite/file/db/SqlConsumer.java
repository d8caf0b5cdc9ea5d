package dev.marmot.sqlite.file.db;

import java.sql.SQLException;

/** Takes a value, and may run statements for it. */
@FunctionalInterface
public interface SqlConsumer<T> {
  void accept(T value) throws SQLException;
}
