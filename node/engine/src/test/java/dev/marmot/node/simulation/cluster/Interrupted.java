package dev.marmot.node.simulation.cluster;

import dev.marmot.sqlite.CapturedChanges;
import dev.marmot.sqlite.apply.PreparedMigration;
import dev.marmot.sqlite.machine.ReplicaStore;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Optional;
import java.util.Set;

/**
 * Stands between the protocol and its store, and ends the process before or after a call that
 * writes. Confined to the test's thread.
 */
public final class Interrupted {
  private static final Set<String> WRITING =
      Set.of("prepare", "begin", "capture", "sync", "discardUnsent");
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
  private boolean committed;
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
    return (ReplicaStore)
        Proxy.newProxyInstance(
            ReplicaStore.class.getClassLoader(),
            new Class<?>[] {ReplicaStore.class},
            (self, method, arguments) -> call(store, method, arguments));
  }

  /** The commit of a snapshot's installation can be struck, too. */
  public void strikeInstalls() {
    strikesInstalls = true;
  }

  /** Runs just before each snapshot is written. */
  public void beforeInstall(Runnable task) {
    beforeInstall = task;
  }

  private Object call(ReplicaStore store, Method method, Object[] arguments) throws Throwable {
    passCommit();
    String name = method.getName();
    pass(WRITING.contains(name));
    if (BEGINNING.contains(name)) {
      listener.beforeTransaction();
    }
    if (name.equals("install")) {
      beforeInstall.run();
    }
    Object result;
    try {
      result = method.invoke(store, arguments);
    } catch (InvocationTargetException e) {
      throw e.getCause();
    }
    if (name.equals("sync")) {
      listener.synced();
    } else if (result instanceof Optional<?> some
        && some.orElse(null) instanceof CapturedChanges changes) {
      listener.captured(changes);
    }
    pass(WRITING.contains(name) && !fails && !name.equals("begin"));
    if (result instanceof PreparedMigration migration) {
      passBegin(migration);
    }
    if (BEGINNING.contains(name) && !name.equals("capture")) {
      boolean strikes = strikesInstalls || !name.equals("install");
      store.outlook().checkBeforeCommit(strikes ? () -> beforeCommit(store) : () -> {});
    }
    return result;
  }

  /** The applier would close it. */
  private void passBegin(PreparedMigration migration) {
    try {
      pass(true);
    } catch (Killed | Failed e) {
      migration.close();
      throw e;
    }
  }

  private void beforeCommit(ReplicaStore store) {
    store.outlook().checkBeforeCommit(() -> {});
    if (failsCommit) {
      failsCommit = false;
      throw new Failed();
    }
    pass(true);
    committed = true;
  }

  /** The passage after a commit. The next call of the store takes it, if no one else has. */
  void passCommit() {
    boolean due = committed;
    committed = false;
    pass(due && !fails);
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
