package dev.marmot.node.simulation.cluster;

import dev.marmot.sqlite.ApplyTransaction;
import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.InstallTransaction;
import dev.marmot.sqlite.PreparedMigration;
import dev.marmot.sqlite.ReplicaStore;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.util.Optional;
import java.util.Set;

/**
 * Stands between the protocol and its store, and ends the process before or after a call that
 * writes. Confined to the test's thread.
 */
public final class Interrupted {
  private static final Set<String> WRITING =
      Set.of("prepare", "begin", "commit", "capture", "sync", "discardUnsent");
  private static final Set<String> BEGINNING =
      Set.of("prepare", "begin", "beginEchoes", "capture", "install");

  /** An error, so that the code under test does not handle it. */
  public static final class Killed extends Error {
    private static final long serialVersionUID = 1L;

    Killed() {
      super("killed", null, false, false);
    }
  }

  /** A call fails, as with a full disk, and the process lives on. */
  public static final class Failed extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  /** Observes the calls of the store. */
  public interface Listener {
    /** Everything that is committed is durable. */
    void synced();

    default void captured(CapturedChanges changes) {}

    /** The store is about to begin a transaction, so the application can still commit first. */
    default void beforeTransaction() {}
  }

  private final Listener listener;
  private int left;
  private boolean fails;
  private boolean failsCommit;
  private boolean strikesInstalls;
  private Runnable beforeInstall = () -> {};

  public Interrupted(Listener listener) {
    this.listener = listener;
  }

  /** Strikes at this passage from now on, counted from 1. */
  public void at(int passage) {
    left = passage;
    fails = false;
  }

  /** The same, but only a call that is not made yet is struck, and merely fails. */
  public void failAt(int call) {
    left = call;
    fails = true;
  }

  /** The next apply transaction fails just before its commit. */
  public void failNextCommit() {
    failsCommit = true;
  }

  public boolean hasStruck() {
    return left == 0;
  }

  public ReplicaStore around(ReplicaStore store) {
    return around(ReplicaStore.class, store);
  }

  /** The commit of a snapshot's installation can be struck, too. */
  public void strikeInstalls() {
    strikesInstalls = true;
  }

  /** Runs just before each snapshot is written. */
  public void beforeInstall(Runnable task) {
    beforeInstall = task;
  }

  private <T> T around(Class<T> type, T target) {
    Object proxy =
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (self, method, arguments) -> {
              if (failsCommit && method.getName().equals("commit")) {
                failsCommit = false;
                throw new Failed();
              }
              boolean writes = WRITING.contains(method.getName());
              pass(writes);
              if (target instanceof ReplicaStore && BEGINNING.contains(method.getName())) {
                listener.beforeTransaction();
              }
              if (method.getName().equals("install")) {
                beforeInstall.run();
              }
              try {
                Object result = method.invoke(target, arguments);
                if (method.getName().equals("sync")) {
                  listener.synced();
                } else if (result instanceof Optional<?> some
                    && some.orElse(null) instanceof CapturedChanges changes) {
                  listener.captured(changes);
                } else if (result instanceof InstallTransaction tx && strikesInstalls) {
                  return around(InstallTransaction.class, tx);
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
