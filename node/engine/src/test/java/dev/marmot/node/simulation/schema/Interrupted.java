package dev.marmot.node.simulation.schema;

import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.PreparedMigration;
import dev.marmot.sqlite.ReplicaStore;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.Set;

/**
 * Stands between the protocol and its store, and ends the process before or after a call that
 * writes. Confined to the test's thread.
 */
final class Interrupted {
  private static final Set<String> WRITING =
      Set.of("prepare", "begin", "commit", "capture", "sync", "discardUnsent");

  /** An error, so that the code under test does not handle it. */
  static final class Killed extends Error {
    private static final long serialVersionUID = 1L;

    Killed() {
      super("killed", null, false, false);
    }
  }

  /** A call fails, as with a full disk, and the process lives on. */
  static final class Failed extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  private final Runnable synced;
  private int left;
  private boolean fails;

  /**
   * @param synced called when everything that is committed is durable
   */
  Interrupted(Runnable synced) {
    this.synced = synced;
  }

  /** Strikes at this passage from now on, counted from 1. */
  void at(int passage) {
    left = passage;
    fails = false;
  }

  /** The same, but only a call that is not made yet is struck, and merely fails. */
  void failAt(int call) {
    left = call;
    fails = true;
  }

  boolean hasStruck() {
    return left == 0;
  }

  ReplicaStore around(ReplicaStore store) {
    return around(ReplicaStore.class, store);
  }

  private <T> T around(Class<T> type, T target) {
    Object proxy =
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (self, method, arguments) -> {
              boolean writes = WRITING.contains(method.getName());
              pass(writes);
              try {
                Object result = method.invoke(target, arguments);
                if (method.getName().equals("sync")) {
                  synced.run();
                }
                pass(writes && !fails && !method.getName().equals("begin"));
                if (result instanceof PreparedMigration migration) {
                  return around(PreparedMigration.class, migration);
                }
                return result instanceof ApplyTransaction tx
                    ? around(ApplyTransaction.class, tx)
                    : result;
              } catch (InvocationTargetException e) {
                throw e.getCause();
              }
            });
    return type.cast(proxy);
  }

  private void pass(boolean counts) {
    if (counts && left > 0 && --left == 0) {
      if (fails) {
        throw new Failed();
      }
      throw new Killed();
    }
  }
}
