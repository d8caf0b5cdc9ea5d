package dev.marmot.node.bench;

import dev.marmot.sqlite.sample.LoadTable;
import java.io.IOException;
import java.time.Duration;

/** A running cluster of one of the systems that are compared. Its nodes count from 1. */
interface Contender {
  /** An application's way to write. Confined to one thread. */
  interface Writer extends AutoCloseable {
    /** See {@link LoadTable#insert}. */
    void insert(long first, int rows);

    @Override
    void close();
  }

  /** Writes through a node, under that node's number. */
  Writer writer(int node);

  /** Reads a node's SQLite file. */
  LoadTable reader(int node);

  long pid(int node);

  /** Kills a node and starts it again; returns how long it took to be ready. */
  Duration restart(int node) throws IOException, InterruptedException;
}
