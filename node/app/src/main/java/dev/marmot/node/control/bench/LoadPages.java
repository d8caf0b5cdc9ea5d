package dev.marmot.node.control.bench;

import dev.marmot.node.control.local.SampleApplication;
import dev.marmot.sqlite.control.sample.LoadTable;

/**
 * The measured application: POST inserts a row, GET reads one, and PUT counts the bytes of its
 * body.
 */
record LoadPages(LoadTable table) implements SampleApplication.Pages {
  @Override
  public String answer(String method, String path, long bodyBytes) {
    if (method.equals("POST")) {
      table.insert(1, table.newest(1) + 1, 1);
    }
    return Long.toString(method.equals("PUT") ? bodyBytes : table.newest(1));
  }

  @Override
  public void close() {
    table.close();
  }
}
